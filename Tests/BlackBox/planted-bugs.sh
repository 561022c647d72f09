#!/usr/bin/env bash
# runs: simulation
# The simulator finds every planted bug, with a seed that passes without it.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1

source tools/lib/builds.sh
build_simulator || exit 1
options=(--list)
# Before each merge, those that take dozens of runs are left out.
[[ ${TIER-} == full ]] && options+=(--skip-rare)
# A process has one bug at a time, so each core has its own. `awk` prints the head of the table only once.
"$simulator" planted "${options[@]}" |
    xargs -n 1 -P "$(nproc)" "$simulator" planted --own --times 1 --seeds 1000 --bug | awk '!seen[$0]++'
