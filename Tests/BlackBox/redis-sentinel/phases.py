"""What the clients share. The file `phase` names the latest fault, and a job from after it creates CLIENT.PHASE."""

import os
import time
from pathlib import Path

SENTINELS = [("127.0.0.1", int(port)) for port in os.environ["SENTINEL_PORTS"].split()]


def finish(client, phase):
    Path(f"{client}.{phase}").touch()


def produce(enqueue):
    """Enqueues a job every second. Like a web application, it keeps its client after an error."""
    while True:
        try:
            enqueue(Path("phase").read_text().strip())
        except Exception as error:  # noqa: BLE001 (each library has errors of its own)
            print("not enqueued:", repr(error))
        time.sleep(1)
