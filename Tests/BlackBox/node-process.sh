#!/usr/bin/env bash
# runs: release
# As the first process of a container, a node ends with 0 on SIGTERM and SIGINT: while it reads its configuration, while
# it waits for its disk, and while it serves. It has an event loop for each core that it may use.
# shellcheck source=tools/lib/install.sh
source "$(dirname "${BASH_SOURCE[0]}")/../../tools/lib/install.sh"
require_packages python3 || exit 1
# shellcheck source=Tests/BlackBox/lib/namespace.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/namespace.sh"
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
core=$(taskset -pc $$ | grep -oE '[0-9]+$')

# contain ARGUMENT…: starts a node as process 1, on one core. Its parent is in `pid`, and ends like it.
contain() {
    : >"$folder/node.log"
    taskset -c "$core" unshare --pid --fork --kill-child "$node_program" "$@" >>"$folder/node.log" 2>&1 </dev/null &
    pid=$!
    started+=("$pid")
    eventually grep -oE '[0-9]+' "/proc/$pid/task/$pid/children"
    node=$(<"$folder/out")
}

stops_on() {
    kill "-$1" "$node"
    ends "$pid" 20
    ((status == ${2-0})) || fail "the node has ended with $status on SIG$1" "$folder/node.log"
}

loops() { cat "/proc/$node"/task/*/comm | grep -c '^NIO-ELT'; }

# Opening a pipe returns once the node has opened it too.
mkfifo "$folder/pipe"
for signal in TERM INT; do
    contain --config "$folder/pipe"
    exec {pipe}>"$folder/pipe"
    stops_on "$signal"
    exec {pipe}>&-
done
contain --config "$folder/pipe" --print-config
exec {pipe}>"$folder/pipe"
stops_on TERM 143
exec {pipe}>&-

contain --data-dir "$folder/data"
says node '^ready ' 60
(($(loops) == 1)) || fail "a node that may use one core has $(loops) event loops"
stops_on INT

contain --config "$folder/pipe"
printf '\xff\xfe' | cat - <(printf 'event-loops: 3\r\nengine: memory\r\n' | iconv -t UTF-16LE) >"$folder/pipe"
says node '^ready ' 60
(($(loops) == 3)) || fail "a node that should have 3 event loops has $(loops)"
stops_on TERM

# A lease makes the node wait when it opens a file, like a disk that hangs.
: >"$folder/lease.log"
python3 -uc '
import fcntl, os, signal, sys, time
signal.signal(signal.SIGIO, lambda *_: print("waiting"))
fcntl.fcntl(os.open(sys.argv[1], os.O_RDWR), fcntl.F_SETLEASE, fcntl.F_WRLCK)
print("leased")
time.sleep(600)' "$(find "$folder/data/store" -name 'index-*')" >>"$folder/lease.log" 2>&1 &
holder=$!
started+=("$holder")
says lease leased 30
contain --data-dir "$folder/data"
says lease waiting 60
stops_on TERM
says node 'stopped during the start' 1
kill_now "$holder"
contain --data-dir "$folder/data"
says node '^ready ' 60
echo "as process 1, a node ends on a signal in each phase, and has as many event loops as it should"
