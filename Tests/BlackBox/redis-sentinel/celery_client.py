from celery import Celery
from phases import SENTINELS, finish, produce

url = ";".join(f"sentinel://{host}:{port}/0" for host, port in SENTINELS)
app = Celery(broker=url, backend=url)
app.conf.broker_transport_options = app.conf.result_backend_transport_options = {"master_name": "mymaster"}


@app.task(name="job")
def job(phase):
    finish("celery", phase)


if __name__ == "__main__":
    produce(job.delay)
