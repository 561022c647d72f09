#!/usr/bin/env bash
# runs: release
# `toystore lock` runs one command at a time, as if a shell had started it, and no process of it outlives the lock.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
require_packages curl procps python3 || exit 1
clang -shared -fPIC -o "$folder/slow-setsid.so" "$root/Tests/BlackBox/lock/slow-setsid.c" || fail "the library does not build"
start_cluster 3 0
PATH=$(cd "$(dirname "$toystore")" && pwd):$PATH
cd "$folder" || exit 1
# The checks kill nodes, which the shell would report.
disown -a
# A script in the background ignores SIGINT, and so would the commands.
env --default-signal /usr/bin/python3 "$root/Tests/BlackBox/lock/check.py" "127.0.0.1:${ports[2]}" "${pids[@]}" ||
    fail "toystore lock is wrong"
echo "toystore lock excludes others, passes everything on, and ends its command in time"
