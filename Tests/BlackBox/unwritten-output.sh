#!/usr/bin/env bash
# runs: release
# Every command whose output is lost reports that and exits with an error: on a full disk, and with its output closed.
# If the reader stops early, as head does, the command ends silently.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
programs=$(dirname "$node_program")

new_port
start node --port "$port" --data-dir "$folder/node"
says node '^ready ' 30
export TOYSTORE_NODE=127.0.0.1:$port
head -c 300000 /dev/zero | tr '\0' x >"$folder/photo"
"$programs/toystore" put -q photo --file "$folder/photo" || fail "the first put failed"

# fails COMMAND…: must report that its output is lost, on a full disk and with its output closed.
fails() {
    local way status words
    for way in full closed; do
        status=0
        if [[ $way == full ]]; then
            words=$("$programs/$1" "${@:2}" 2>&1 >/dev/full) || status=$?
        else
            words=$("$programs/$1" "${@:2}" 2>&1 >&-) || status=$?
        fi
        ((status == 4)) || fail "$* ended with $status with its output $way: $words"
        [[ $words == *"not all of the output could be written to the standard output: "* ]] ||
            fail "$* did not say that its output is $way: $words"
    done
    echo "reported that its output is lost: $*"
}

fails toystore get photo
fails toystore get photo --json
fails toystore put other value
fails toystore put other value --json
fails toystore delete other --json
fails toystore status
fails toystore status --json
fails toystore ring
fails toystore ring --json
fails toystore locate photo
fails toystore locate photo --json
fails toystore --version
fails toystore help get
fails toystore-node --help
fails toystore-node --version
fails toystore-node --print-config
fails toystore-bench --help
fails toystore-bench ring --members 3 --millions 1
fails toystore-bench --target "$TOYSTORE_NODE" --duration 100ms --warmup 0 --keys 10 --json
fails toystore-sim --help
fails toystore-sim run --seed 1 --seconds 1
fails toystore-sim soak --runs 1 --seconds 1 --failures "$folder/failures"

for command in "toystore get photo" "toystore ring --json" "toystore-node --help" "toystore-bench --help" "toystore-sim run --help"; do
    # shellcheck disable=SC2086
    words=$("$programs"/$command 2>&1 >/dev/null | head -c 1)
    [[ -z $words ]] || fail "$command printed an error: $words"
    # shellcheck disable=SC2086
    { "$programs"/$command 2>"$folder/words"; echo $? >"$folder/status"; } | head -c 1 >/dev/null
    [[ ! -s $folder/words ]] || fail "$command reported a reader that stopped early" "$folder/words"
    status=$(<"$folder/status")
    # Short output may be written before the reader has ended.
    ((status == 141 || status == 0)) || fail "$command ended with $status when its reader stopped early"
done
echo "a command whose reader stops early ends silently"

# A measurement fails if nobody answers, and, before it begins, if its file cannot be written.
words=$("$programs/toystore-bench" --target "$TOYSTORE_NODE" --duration 1h --histogram "$folder/none/latency" 2>&1 >/dev/null)
status=$?
((status == 2)) && [[ $words == *"--histogram: $folder/none/latency"*"cannot be written"* ]] ||
    fail "a histogram without a folder: $status, $words"
mkdir "$folder/bench"
"$programs/toystore-bench" --data-dir "$folder/bench" --nodes 5 --warmup 1m >"$folder/figures" 2>"$folder/words" &
bench=$!
while ! compgen -G "$folder/bench/*/0" >/dev/null && kill -0 "$bench"; do sleep 0.01; done
kill -TERM "$bench"
wait "$bench"
status=$?
((status == 3)) && grep -q 'interrupted before anything was measured' "$folder/words" ||
    fail "an early interruption: $status" "$folder/words"
[[ ! -s $folder/figures && -z $(ls "$folder/bench") ]] || fail "an early interruption leaves figures or a folder"
(
    sleep 2
    kill -KILL "$pid"
) &
words=$("$programs/toystore-bench" --target "$TOYSTORE_NODE" --mix put --duration 4s --warmup 0 --keys 100 2>&1 >/dev/null)
status=$?
((status == 3)) && [[ $words == *"$TOYSTORE_NODE no longer answered at the end"* ]] ||
    fail "a node that died during the measurement: $status, $words"
[[ $words == *measuring* ]] || fail "a measurement shows no progress in a pipe: $words"
echo "a measurement without a cluster fails"
