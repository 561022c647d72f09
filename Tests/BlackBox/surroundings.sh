#!/usr/bin/env bash
# runs: release
# The programs in unusual surroundings: under a preloaded library, on a machine with a wrong clock, as process 1, with
# pipes for files, and at the wrong port.
# shellcheck disable=SC1091,SC2154 # lib/nodes.sh sets the variables.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
require_packages faketime || exit 1
start_cluster 1 0
cd "$folder" || exit 1

# exits STATUS PATTERN COMMAND…: runs a command, and checks its exit status and its output.
exits() {
    "${@:3}" >out 2>&1
    (($? == $1)) && grep -qE "$2" out && return
    fail "${*:3}: not status $1 with \"$2\"" out
}
# The library also hides the arguments from Swift's runtime.
libraries=(/usr/lib/*/faketime/libfaketimeMT.so.1)
tomorrow() { FAKETIME=+1d FAKETIME_DONT_FAKE_MONOTONIC=1 LD_PRELOAD=${libraries[0]} "$@"; }

# A node that has lost its arguments would start, but for this setting.
TOYSTORE_PORT=none exits 0 "^[0-9]" tomorrow "$node_program" --version
exits 0 stored tomorrow "$toystore" put lease value --ttl 1h
exits 0 '^value$' tomorrow "$toystore" get lease
exits 0 'one value' tomorrow "$toystore" explain lease
exits 0 'read back' tomorrow "$toystore" backup backup
exits 0 '^exported 1 key$' tomorrow "$toystore" export keys.ndjson
"$toystore" delete lease || fail "the key cannot be deleted"
exits 0 '^imported 1 key$' tomorrow "$toystore" import keys.ndjson
"$toystore" delete lease || fail "the key cannot be deleted"
exits 0 '^1 key written again' tomorrow "$toystore" restore backup --as-writes ''
"$toystore" get lease --json | tr -d '\n' >got.json
exits 0 '1 already there' "$toystore" import got.json
echo "neither a preloaded library nor the client's clock changes a result"

exits 0 '^exported 1 key$' "$toystore" export >(gzip >keys.gz)
wait $!
exits 0 '1 already there' "$toystore" import keys.gz
exits 0 '1 already there' "$toystore" import <(gzip -dc keys.gz)
exits 0 '1 already there' "$toystore" import <("$toystore" export /dev/stdout 2>/dev/null)
echo "pipes serve as files"

exits 3 'speaks the Redis protocol.*two below the Redis port' "$toystore" get lease --node "127.0.0.1:$((port + 2))"

# The kernel discards the signals for which process 1 has no handler.
unshare=(unshare --pid --fork --kill-child)
((EUID == 0)) || unshare+=(--map-root-user)
for signal in INT TERM; do
    : >first.log
    env --default-signal "${unshare[@]}" "$toystore" top --count 0 --every 100ms >>first.log 2>&1 &
    started+=($!)
    says first GETS 60
    read -r child <"/proc/$!/task/$!/children"
    kill "-$signal" "$child"
    ends "${started[-1]}" 60
    ((status == 128 + $(kill -l "$signal"))) || fail "SIG$signal ends process 1 with $status" first.log
done
echo "signals end process 1"
