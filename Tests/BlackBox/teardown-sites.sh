#!/usr/bin/env bash
# runs: release
# Six nodes at two sites serve local requests while their link is cut and nodes are killed. No rule is broken, the sites
# agree afterwards, and the record is judged in the same way.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
if ((EUID != 0)); then
    echo "skipped: only root can create the sandbox"
    exit 0
fi
require_packages iproute2 || exit 1
teardown=$(dirname "$node_program")/toystore-teardown
[[ -x $teardown ]] || fail "there is no $teardown: build it first (swift build --product toystore-teardown)"

"$teardown" run --seed 2 --sites 2 --seconds 40 --nemeses kill,partition --node "$node_program" \
    --record "$folder/record" >"$folder/run.log" 2>"$folder/progress.log" || fail "the run fails" "$folder/run.log"
grep -qE 'packets are blocked between [^ ]+, [^ ]+(,| and) [^ ]+ and the others for' "$folder/progress.log" ||
    fail "the link was never cut" "$folder/progress.log"
grep -q '^faults: kill' "$folder/run.log" || fail "no node was killed" "$folder/run.log"
"$teardown" check "$folder/record" >"$folder/check.log" || fail "its record fails" "$folder/check.log"
tail -n 2 "$folder/run.log"
