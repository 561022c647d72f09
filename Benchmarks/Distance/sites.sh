# What `run --sites` measures. Sourced, not run.
# shellcheck disable=SC2034,SC2154
# shellcheck source=Tests/BlackBox/lib/sites.sh
source "$root/Tests/BlackBox/lib/sites.sh"

# table: makes the next row the first of a new table.
table() { run=1 && : >"$folder/rows"; }

clients() { python3 -B "$here/sites.py" "$@" --control "$control" --milliseconds "$milliseconds" "${nodes[@]}"; }

# waits QUORUM COUNT: prints a row for a new cluster, in which each site sends so many requests of each kind.
waits() {
    remove_cluster
    rm -rf "$folder"/n[1-6]
    start_sites "$milliseconds" --read "$1" --write "$1"
    keep_waiting 30
    row "$(clients waits --count "$2")"
}

# put_microseconds OPTION…: prints the processor time of all nodes for a put.
put_microseconds() {
    local before
    before=$(cpu_milliseconds {1..6})
    "${load[@]}" --mix put --keys 10000 --rate "${RATE:-2000}" --warmup 0s --duration 10s "$@" \
        >"$folder/load.json" 2>"$folder/load.log"
    [[ $(jq -c '.operations[0].failures' "$folder/load.json") == '{}' ]] ||
        fail "puts have failed: try a lower RATE" "$folder/load.log"
    # A local put is acknowledged before the other site has it.
    keep_waiting 1
    jq "($(cpu_milliseconds {1..6}) - $before) * 1000 / .operations[0].operations" "$folder/load.json"
}

echo "The percentage of requests that wait for the link, (1) with usual quorums and (2) with local ones:"
table
waits quorum 60
run=2
waits local 600

echo $'\nA cut, with local quorums:'
table
row "$(clients cut)"

echo $'\nMicroseconds of all nodes for a put, without the proxy:'
remove_cluster
load=("$PROGRAMS/toystore-bench" load --json) seeds=(--seed "127.0.0.1:${ports[1]}")
for index in {1..6}; do
    start_node "$index" --expect 6 --replicas 6 --zone "${zones[index]}" --read local --write local
    load+=(--target "127.0.0.1:${ports[index]}")
done
toystore wait --members 6 --at-most 120s >"$folder/waiting.log" 2>&1 || fail "there is no cluster" "$folder/waiting.log"
# Most keys then exist, for both quorums alike.
put_microseconds >/dev/null
table
for run in {1..5}; do
    row "{quorum: $(put_microseconds --w quorum), local: $(put_microseconds)} | .ratio = .local / .quorum"
done
summarize median
