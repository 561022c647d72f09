#!/usr/bin/env bash
# runs: release
# At nodes with --read local --write local, the commands for many keys do not take one site for the whole cluster.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
toystore=$(dirname "$node_program")/toystore
cd "$folder" || exit 1

# refuses PATTERN COMMAND…: the command fails, and says this.
refuses() {
    timeout 120 "${@:2}" >out 2>&1 && fail "this succeeds: ${*:2}" out
    grep -qE "$1" out || fail "this does not say \"$1\": ${*:2}" out
}
# succeeds COMMAND…
succeeds() { "$@" >out 2>&1 || fail "this fails: $*" out; }

zones=(west east)
seed=()
for index in 1 2 3 4 5 6; do
    new_port
    ports[index]=$port
    start "n$index" --port "$port" --data-dir "n$index" --partitions 16 --event-loops 1 --replicas 6 \
        --zone "${zones[index % 2]}" --read local --write local "${seed[@]}"
    says "n$index" '^ready ' 60
    pids[index]=$pid
    seed=(--seed "127.0.0.1:${ports[1]}")
done
export TOYSTORE_NODE=127.0.0.1:${ports[1]}
settle
succeeds "$toystore" put cart/1 milk --w all
succeeds "$toystore" export whole.jsonl
succeeds "$toystore" backup copy
succeeds "$toystore-bench" --target "$TOYSTORE_NODE" --r local --w local --keys 20 --duration 1s --warmup 0 \
    --connections 1 --in-flight 1 --json
grep -q 'R local, W local' out || fail "the report does not name the quorums" out

kill_now "${pids[2]}" "${pids[4]}" "${pids[6]}"
eventually "$toystore" put cart/2 eggs --strict
succeeds "$toystore" get cart/2 --strict
succeeds "$toystore" keys --prefix cart/
succeeds curl -sf "$(url 1 '/v1/keys?order=key&r=local')"
# Each of them keeps trying for some time.
waiting=()
for command in 'export half.jsonl' 'delete --prefix cart/ --yes' 'restore copy --as-writes cart/ --replace'; do
    # shellcheck disable=SC2086
    (mkdir "${command%% *}" && cd "${command%% *}" && ln -s ../copy . && refuses 'cannot (list|write)' "$toystore" $command) &
    waiting+=($!)
done
for each in "${waiting[@]}"; do wait "$each" || exit 1; done
succeeds "$toystore" export site.jsonl --prefix cart/ --r local
succeeds "$toystore" delete --prefix cart/ --yes --w local
succeeds "$toystore" import site.jsonl --w local
grep -q '^imported 2 keys' out || fail "the keys of the site have not come back" out
kill_now "${pids[1]}" "${pids[3]}" "${pids[5]}"
echo "without the other site, export, restore and delete --prefix fail, unless they are told to be local"
