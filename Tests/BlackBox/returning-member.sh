#!/usr/bin/env bash
# runs: ci
# `wait` and the check pass only once a returned member has the writes that it missed, and the wait ends under load.
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/secure.sh"

cluster_options+=(--transfer-rate 64KiB)
start_cluster 3 0
kill_now "${pids[3]}"
head -c 1000 /dev/zero | tr '\0' v >value
succeeds curl -sSf -m 120 -X PUT --data @value "$(url 1 '/v1/kv/missed[1-1500]')"
restart 3 "${cluster_options[@]}"
says n3 '^ready ' 60
succeeds curl -sSf -m 5 "$(url 3 /readyz)"
for gate in --check --can-stop; do refused 1 'may have writes that n3 missed' "$toystore" status "$gate"; done

(while curl -sf -m 10 -X PUT --data value "$(url 2 '/v1/kv/steady[1-20]')"; do sleep 0.02; done) &
started+=("$!")
settle
kill -0 "${started[-1]}" || fail "the load has ended before the wait"
kill_now "${started[-1]}"
succeeds "$toystore" status --can-stop
kill_now "${pids[1]}" "${pids[2]}"
succeeds curl -sSf -m 120 "$(url 3 '/v1/kv/missed[1-1500]?r=1')"
(($(wc -c <out) == 1500000)) || fail "n3 lacks writes after the wait"
echo "a returned member has all writes once the wait has ended"

for index in 1 2; do restart "$index"; done
settle
succeeds "$toystore" repair --pause
refused 1 'repairs are paused' "$toystore" status --check
succeeds "$toystore" repair --resume
succeeds "$toystore" leave n3 --stop --force fewer-copies
settle
succeeds "$toystore" status --check
refused 1 'each key has 2 copies' "$toystore" status --can-stop
echo "the check names paused repairs, and no member of two can stop"
