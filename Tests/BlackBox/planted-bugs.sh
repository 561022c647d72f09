#!/usr/bin/env bash
# runs: background
# The simulator finds every planted bug, with a seed that passes without it. Arguments name the only ones.
#
# With `--sample TEXT`, it searches for one easy bug, and for three that the text selects, each for at most 30 s of
# processor time. A search that is cut short proves nothing, so it fails the script only if all four are.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1

source tools/lib/builds.sh
if [[ -n ${PROGRAMS-} ]]; then simulator=$PROGRAMS/toystore-sim; else build_simulator || exit 1; fi
search=("$simulator" planted --own --times 1 --seeds 1000 --bug)

if [[ ${1-} == --sample ]]; then
    found=0
    chosen=$("$simulator" planted --list --skip-rare | sort -R --random-source <(sha512sum <<<"$2") | sed 3q)
    for bug in writePassesIntent $chosen; do
        prlimit --cpu=30:40 --core=0 "${search[@]}" "$bug" | tail -n +3
        case $? in
        0) found=$((found + 1)) ;;
        $((128 + $(kill -l XCPU)))) echo "undecided; to go on: bash Tests/BlackBox/planted-bugs.sh $bug" ;;
        *) exit 1 ;;
        esac
    done
    echo "$found of 4 planted bugs were found"
    exit $((found == 0))
fi

# A process has one bug at a time, so each core has its own. `awk` prints the head of the table only once.
if (($#)); then echo "$@"; else "$simulator" planted --list; fi |
    xargs -n 1 -P "$(nproc)" "${search[@]}" | awk '!seen[$0]++'
