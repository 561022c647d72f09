#!/usr/bin/env bash
# runs: background
# The simulator finds every planted bug, with a seed that passes without it. Arguments name the only ones.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1

source tools/lib/builds.sh
build_simulator || exit 1
# A process has one bug at a time, so each core has its own. `awk` prints the head of the table only once.
if (($#)); then echo "$@"; else "$simulator" planted --list; fi |
    xargs -n 1 -P "$(nproc)" "$simulator" planted --own --times 1 --seeds 1000 --bug | awk '!seen[$0]++'
