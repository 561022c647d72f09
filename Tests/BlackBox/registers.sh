#!/usr/bin/env bash
# runs: release
# What an operator sees of atomic operations: their metrics, the registers of a key, counters and locks in another
# cluster after a restore or an import, and a node that waits for a holder because of --trust-disk-after.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
start_cluster 3 0

# exits STATUS PATTERN ARGUMENT…: runs the command line, and checks its exit status and its output.
exits() {
    "$toystore" "${@:3}" >"$folder/printed" 2>&1 </dev/null
    if (($? != $1)) || ! grep -qE "$2" "$folder/printed"; then
        fail "toystore ${*:3}: not status $1 with \"$2\"" "$folder/printed"
    fi
}
# has NODES SERIES CONDITION: checks the sum of the series that begin with this pattern, over these nodes.
has() {
    local node
    for node in $1; do curl -sf -m 10 "$(url "$node" /metrics)"; done |
        awk -v series="^toystore_$2" "\$0 ~ series { sum += \$NF; found = 1 } END { print sum; exit !(found && sum $3) }"
}

eventually has '1 2 3' catching_up_partitions '== 0'
exits 0 '' put counter 10
for number in 11 12 13; do exits 0 "^$number\$" increment counter; done
exits 0 '' put lock first --if-absent --atomic --ttl 1h
"$toystore" put lock second --if-absent --atomic 2>"$folder/out" && fail "a lock is taken twice"
"$toystore" increment lock 2>"$folder/out" && fail "a text is incremented"
for count in done=4 condition_failed=1 not_applied=1 unknown=0; do
    eventually has '1 2 3' "atomic_operations_total.outcome=.${count%=*}" "== ${count#*=}"
done
eventually has '1 2 3' atomic_attempts_total '>= 6'
exits 0 '^n[1-3] +[0-9a-f.]+ +[0-9a-f.]+\+[0-9]+ +yes ' explain counter
[[ $(curl -sf -m 10 "$(url 2 /v1/explain/lock)") == *'"hasVoted":true'* ]] || fail "HTTP does not show a register"
echo "metrics count the outcomes, and explain shows the registers"

exits 0 'read quorum of all' backup "$folder/backup"
exits 0 '' export "$folder/export.jsonl"
exits 0 '^14$' increment counter
exits 0 'merged at the owners' restore "$folder/backup"
exits 0 '^15$' increment counter
for way in "restore backup" "import export.jsonl"; do
    new_port
    start other --port "$port" --engine memory --partitions 16
    says other '^ready ' 60
    other=(--node "127.0.0.1:$port")
    exits 0 '' "${way% *}" "$folder/${way#* }" "${other[@]}"
    exits 0 '^14$' increment counter "${other[@]}"
    "$toystore" put lock second --if-absent --atomic "${other[@]}" 2>"$folder/out" && fail "${way% *} frees a lock"
    exits 0 '"key":"lock".*"expires.*"value":"Zmlyc3Q="' export - "${other[@]}"
    kill_now "$pid"
done
echo "a counter and a lock survive a restore and an import"

kill_now "${pids[3]}"
stop_node 2
restart 2 --trust-disk-after never
says n2 'n2 waits for the copies of n3 because of --trust-disk-after' 60
eventually has 2 catching_up_partitions '== 64'
exits 1 'n2 waits for the copies of n3' status --check
exits 0 '' put plain value
"$toystore" increment counter --timeout 1s 2>"$folder/out" && fail "n2 has voted before it has caught up"
eventually has '1 2' atomic_conflicts_total '>= 1'
restart 3
says n2 'no longer waits' 60
eventually has '2 3' catching_up_partitions '== 0'
exits 0 '^16$' increment counter
(($(grep -c 'n2 waits for the copies' "$folder/n2.log") == 1)) || fail "n2 repeats for whom it waits" "$folder/n2.log"
echo "with --trust-disk-after never, a node says for whom it waits"
