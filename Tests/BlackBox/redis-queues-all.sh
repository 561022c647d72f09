#!/usr/bin/env bash
# runs: release
# The job queues that redis-queues.sh leaves out work with the atomic Redis port, and so do other libraries that change
# several keys at once. Idle workers of Celery and RQ outlast more than a minute without a majority.
# shellcheck source=Tests/BlackBox/lib/redis.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/redis.sh"

queues_work --except "${main_queues[@]}"

with_atomic_port=1
kill_now "${pids[1]}"
restart 1 --redis-outage reconnect --timeout 4s
says n1 '^ready ' 60
eventually "$toystore" status --check
atomic=$((ports[1] + 3))
cd "$folder" || exit 1
export PATH=$root/.build/venv-queues/bin:$PATH PYTHONPATH=$root/Tests/BlackBox/redis-queues
export REDIS_URL=redis://127.0.0.1:$atomic/1 PYTHONPYCACHEPREFIX=$root/.build/pycache-queues

# runs_jobs NAME: gives each worker a job, and waits until both have run.
runs_jobs() {
    passes python -c "import celery_jobs; celery_jobs.job.delay('celery-$1')"
    passes rq enqueue --quiet --url "$REDIS_URL" jobs.perform "rq-$1"
    # Both workers lengthen their pauses between attempts to connect, up to a minute.
    says celery "succeeded .*CELERY-${1^^}" 120
    says rq "jobs.perform.'rq-$1'" 120
    eventually grep -qx "rq-$1" runs
}
waits() { resp "$atomic" 'INFO clients' | grep -q "blocked_clients:$1"; }

resp "$atomic" 'BLPOP outage 0' >popped.log &
waiter=$!
started+=("$waiter")
eventually waits 1
celery --app celery_jobs worker --concurrency 1 --loglevel info >celery.log 2>&1 &
started+=("$!")
rq worker --url "$REDIS_URL" >rq.log 2>&1 &
started+=("$!")
runs_jobs before
# RQ's worker exits if it cannot record the end of a job, as it does without Redis.
eventually waits 3

kill_now "${pids[@]:2}"
# Longer than the lease of a session.
sleep 70
# The node sends a blocked client away, which may find another one that serves.
ends "$waiter" 1
! grep -q . popped.log || fail "a blocked client gets a reply, and not the end of its connection" popped.log
reply=$(resp "$atomic" 'RPUSH outage refused')
[[ $reply == -LOADING* ]] || fail "without a majority, a push gets \"$reply\"" n1.log
for index in 2 3; do restart "$index" "${cluster_options[@]}"; done
eventually "$toystore" status --check
runs_jobs after
passes redis-cli -e -p "$atomic" RPUSH outage job
reply=$(resp "$atomic" 'BLPOP outage 60')
[[ $reply == 'outage job' ]] || fail "a client that was sent away has taken a job: \"$reply\"" n1.log
[[ $(wc -l <runs) == 4 ]] || fail "a job has run twice" runs
echo "idle workers outlast an outage"
