#!/usr/bin/env bash
# runs: release
# An import follows a live Redis into both ports. Each command takes effect once, although replies and connections are
# lost and a node dies. Celery moves with its backlog.
# shellcheck source=Tests/BlackBox/lib/moving.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/moving.sh"
queues=$root/Tests/BlackBox/redis-queues celery=$root/.build/venv-queues
pip_install "$celery" --no-deps --requirement "$queues/requirements.txt" || exit 1

start_redis source --repl-diskless-sync yes --repl-diskless-sync-delay 0
source=$port url=redis://127.0.0.1:$port
start_target 3
new_port
"${client[@]}" lose_replies "$port" "${ports[1]}" >proxy.log 2>&1 &
started+=($!)
says proxy listening 60
succeeds resp "$source" 'SET gone 1' 'HSET session user ada'
follow atomic "$url" --atomic-port --node "127.0.0.1:$port"
followers=("$pid")
follow shared "$url"
followers+=("$pid")
succeeds "${client[@]}" change "$source"
[[ -f lost ]] || fail "no reply was lost"

# The renewal of a key arrives after its first expiry.
prints '^:1 :2$' resp "$source" 'PEXPIRE session 8000' 'WAIT 2 60000'
kill -STOP "${followers[@]}"
prints '^:1 :1$' resp "$source" 'HSET session page 2' 'EXPIRE session 9000'
kill_now "${pids[3]}"
sleep 8
succeeds resp "$atomic" 'EXISTS session'
kill -CONT "${followers[@]}"
stops atomic "${followers[0]}" 0
stops shared "${followers[1]}" 1
equal "$source" "$atomic"
equal "$source" "$shared" stream
prints OK resp "$atomic" 'SET brief 1 PX 1'
prints '^:0$' resp "$atomic" 'EXISTS brief'

follow refusals "$url" --atomic-port --replace
succeeds resp "$source" FLUSHALL MULTI 'INCR n' 'SETRANGE large 1100000 x' 'INCR n' EXEC 'COPY n large DB 1'
stops refusals "$pid" 1
for text in 'command “SETRANGE large” of database 0' 'command “COPY n”' 'wrong values'; do says refusals "$text" 0; done
equal "$source" "$atomic" large

export PYTHONPATH=$queues PYTHONPYCACHEPREFIX=$root/.build/pycache-queues
# enqueue FIRST END
enqueue() {
    REDIS_URL=$url succeeds "$celery/bin/python" -c "from celery_jobs import job
for n in range($1, $2): job.delay(str(n))"
}
# work URL COUNT: runs a worker until this many jobs have run in all.
work() {
    REDIS_URL=$1 "$celery/bin/celery" --app celery_jobs worker --pool solo --without-mingle >worker.log 2>&1 &
    started+=($!)
    eventually awk -v count="$2" 'END { exit NR < count }' runs
    kill $! && ends $! 60
}
succeeds resp "$source" FLUSHALL 'CONFIG SET repl-diskless-sync no'
enqueue 0 40
follow celery "$url/0" --atomic-port --replace
work "$url" 10
enqueue 40 100
stops celery "$pid" 0
prints '^:[6-9][0-9]$' resp "$atomic" 'LLEN celery'
work "redis://127.0.0.1:$atomic" 100
sort -n runs | cmp - <(seq 0 99) || fail "a job was lost, or has run twice" worker.log
echo "an import follows Redis, and Celery loses no job"
