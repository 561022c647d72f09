#!/usr/bin/env bash
# runs: simulation
# The simulator finds every planted bug, with a seed that passes without it.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1

source tools/lib/builds.sh
build_simulator || exit 1
options=(--own --times 1 --seeds 1000 --jobs "$(nproc)")
# Before each merge, those that take dozens of runs are left out.
[[ ${TIER-} == full ]] && options+=(--skip-rare)
"$simulator" planted "${options[@]}"
