#!/usr/bin/env bash
# runs: release
# A run against three real nodes breaks no rule, and its record is judged in the same way. If the nodes end by
# themselves, both say so, and a soak keeps the seed.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
teardown=$(dirname "$node_program")/toystore-teardown
[[ -x $teardown ]] || fail "there is no $teardown: build it first (swift build --product toystore-teardown)"

# verdict LOG: the lines of a report up to the one with the seed.
verdict() { sed '/^seed /q' "$1"; }

"$teardown" run --seed 1 --nodes 3 --seconds 5 --nemeses kill,pause --record "$folder/record" \
    >"$folder/run.log" 2>"$folder/progress.log" || fail "a run with real nodes fails" "$folder/run.log"
grep -qx pass "$folder/run.log" || fail "the run does not say that it has passed" "$folder/run.log"
"$teardown" check "$folder/record" >"$folder/check.log" || fail "its record fails" "$folder/check.log"
cmp -s <(verdict "$folder/run.log") <(verdict "$folder/check.log") || fail "the verdicts differ" "$folder/check.log"
echo "a run has passed: $(tail -n 1 "$folder/run.log")"

# exits CODE OPTION…: a run with these options ends with this exit code.
exits() {
    local status=0 code=$1
    shift
    "$teardown" run --seed 1 --nodes 3 --seconds 1 "$@" >"$folder/run.log" 2>&1 || status=$?
    ((status == code)) || fail "a run with $* exits with $status instead of $code" "$folder/run.log"
}
exits 2 --nemeses killl
exits 3 --record /nowhere/record

# A node that ends eight seconds after its start.
cat >"$folder/mortal" <<EOF
#!/bin/sh
exec timeout 8 "$node_program" "\$@"
EOF
chmod +x "$folder/mortal"
status=0
"$teardown" soak --hours 0.0001 --first-seed 7 --nodes 3 --seconds 20 --nemeses none --node "$folder/mortal" \
    --failures "$folder/failures" >"$folder/soak.log" 2>&1 || status=$?
((status == 1)) || fail "a soak of nodes that end by themselves exits with $status" "$folder/soak.log"
grep -q 'run --seed 7 .* | VIOLATION of runsOn' "$folder/failures" || fail "the seed was not kept" "$folder/soak.log"
status=0
"$teardown" check "$folder/failures.7.record" >"$folder/check.log" || status=$?
((status == 1)) && grep -q '^VIOLATION of runsOn' "$folder/check.log" ||
    fail "the record of the failed run says something else" "$folder/check.log"
echo "nodes that end by themselves are found"
