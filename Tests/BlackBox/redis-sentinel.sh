#!/usr/bin/env bash
# runs: release
# Producers and workers with the settings of QueueRecipes.md go on by themselves after each node is killed in turn, and
# after a minute without a majority. The Sentinels agree, and a node that returns does not take its clients back.
# Celery's worker is restarted if a kill ends it, as a supervisor would do.
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1
source Tests/BlackBox/lib/optimized.sh
# shellcheck source=Tests/BlackBox/lib/redis.sh
source Tests/BlackBox/lib/redis.sh
venv=$root/.build/venv-queues
clients=$root/Tests/BlackBox/redis-queues require_libraries && require_packages ruby-sidekiq || exit 1
here=$root/Tests/BlackBox/redis-sentinel
export PATH=$venv/bin:$PATH PYTHONPATH=$here PYTHONUNBUFFERED=1 PYTHONPYCACHEPREFIX=$root/.build/pycache-queues
cd "$folder" || exit 1

export with_atomic_port=1 with_sentinel_port=1 TOYSTORE_REDIS_OUTAGE=reconnect
start_cluster 3 0
export SENTINEL_PORTS="$((ports[1] + 4)) $((ports[2] + 4)) $((ports[3] + 4))"

named_by() { resp $((ports[$1] + 4)) 'SENTINEL get-master-addr-by-name mymaster'; }

# agree INDEX…: succeeds if the Sentinels of these nodes all name the same one of them, which is then in `master`.
agree() {
    local index named
    named=$(for index; do named_by "$index"; done | sort -u)
    echo "they name: $named"
    for master; do [[ $named == "127.0.0.1 $((ports[master] + 3))" ]] && return; done
    return 1
}

# revive INDEX…
revive() {
    local index
    for index; do restart "$index" "${cluster_options[@]}"; done
    for index; do says "n$index" '^ready ' 60; done
    eventually "$toystore" status --check
    eventually agree 1 2 3
}

# launch CLIENT COMMAND…: starts a command in a process group of its own, because workers have children.
launch() {
    setsid "${@:2}" >>"$1.log" 2>&1 </dev/null &
    started+=("-$!")
    disown
}

# go_on PHASE CLIENT…: waits until each client has run a job that was enqueued from now on.
go_on() {
    local client begun=$SECONDS
    echo "$1" >next && mv next phase
    for client in "${@:2}"; do
        until [[ -e $client.$1 ]]; do
            ((SECONDS <= begun + 180)) || fail "$client runs no job after the $1" "$client.log"
            sleep 0.2
        done
    done
    echo "all clients work $((SECONDS - begun)) s after the $1"
}

eventually agree 1 2 3
echo start >phase
for client in celery bullmq dramatiq huey rq listener; do launch "$client" python -m "${client}_client"; done
launch sidekiq ruby "$here/sidekiq_client.rb"
launch sidekiq sidekiq -r "$here/sidekiq_client.rb"
# Kombu raises an AttributeError if the server dies before a job is acknowledged. Only a kill excuses the worker's exit.
launch celery bash -c 'while celery --app celery_client worker --concurrency 1; grep -q ^kill phase; do sleep 1; done'
launch bullmq python -m bullmq_client work
launch dramatiq dramatiq dramatiq_client --processes 1
launch huey huey_consumer huey_client.huey
launch rq rq worker --with-scheduler --config rq_client
# RQ's worker can exit if its server dies during a job, also with Redis.
survivors=(celery sidekiq bullmq dramatiq huey listener)
go_on start rq "${survivors[@]}"

# The master is the node that has served the longest, so each gets its turn.
for turn in 1 2 3; do
    victim=$master
    kill_now "${pids[victim]}"
    go_on "kill $turn, of n$victim" "${survivors[@]}"
    eventually agree $((victim % 3 + 1)) $(((victim + 1) % 3 + 1))
    successor=$master
    revive "$victim"
    ((master == successor)) || fail "the return of n$victim has moved the clients to n$master" listener.log
done

# The clients stay connected to the node that is left.
echo outage >next && mv next phase
others=($((master % 3 + 1)) $(((master + 1) % 3 + 1)))
kill_now "${pids[others[0]]}" "${pids[others[1]]}"
sleep 60
[[ -z $(named_by "$master") ]] || fail "a node without a majority names $(named_by "$master")"
[[ $(resp $((ports[master] + 4)) PING) != *PONG* ]] ||
    fail "a Sentinel without a master keeps its clients"
[[ $(resp $((ports[master] + 3)) ROLE) == slave* ]] || fail "a node without a majority says that it is the master"
revive "${others[@]}"
go_on "minute without a majority" "${survivors[@]}"
echo "the queues find another node, and outlast an outage"
