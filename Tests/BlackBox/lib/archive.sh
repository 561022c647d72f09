# Functions for the scripts about archives. Sourced, not run. Their current folder is `$folder`.
# shellcheck source=Tests/BlackBox/lib/tables.sh
source "$(dirname "${BASH_SOURCE[0]}")/tables.sh"
require_packages curl jq || exit 1
export TOYSTORE_TIMEOUT=30s TOYSTORE_PARTITIONS=64 TOYSTORE_TABLE_SHARDS=4
# The place of the archive, and the option for its key if it has one.
place=(archive)

archive() { "$toystore" archive "${place[@]}" "$@"; }
restore() { "$toystore" restore "${place[@]}" "$@"; }

# holds CONDITION COMMAND…: whether a command succeeds with --json, and its output meets a condition of jq.
holds() { "${@:2}" --json | jq -ec "., ($1)"; }

# reports PATTERN: whether the status names this problem.
reports() { ! "$toystore" status --check &>problems && cat problems && grep -q "$1" problems; }

# serve INDEX [ARGUMENT…]: starts a node, for the first time or again, and waits until it is ready.
serve() {
    [[ -n ${ports[$1]-} ]] || { new_port && ports[$1]=$port; }
    restart "$@"
    says "n$1" '^ready ' 60
}

# at INDEX COMMAND…: runs a command for which the command line turns to this node.
at() { TOYSTORE_NODE=127.0.0.1:${ports[$1]} "${@:2}"; }

# background NAME COMMAND…: starts a program; its pid is in `pid`, its output in NAME.log.
background() {
    : >"$1.log"
    env --default-signal=INT "${@:2}" >>"$1.log" 2>&1 &
    pid=$!
    started+=("$pid")
}

# await_point: waits for a whole point with all earlier writes. Its number is in `point`, its time in `instant`.
await_point() {
    eventually holds .lastPoint archive
    # The next point may have begun already.
    eventually ticks_to $(($(jq -n input.lastPoint.number out) + 2))
    # shellcheck disable=SC2034
    read -r point instant < <(jq -nr 'input.lastPoint | "\(.number) \(.time)"' out)
}

# An idle cluster makes no points.
ticks_to() {
    "$toystore" put tick "$1" &>/dev/null
    sleep 0.5
    holds ".lastPoint | .whole and .number >= $1" archive
}

# contents PART…: prints the exports of parts, such as --table=orders, in a form that is the same in each cluster.
contents() {
    local part
    for part in "$@"; do
        "$toystore" export "$part" - 2>errors | jq -cS 'select(.key or .Item)' | sort | grep . ||
            fail "$part is empty, or cannot be exported" errors
    done
}

# has FILE PART…: fails unless a file has the contents of these parts.
has() {
    contents "${@:2}" >found
    diff "$1" found | cut -c -200 >out || fail "${*:2} (>) differs from $1 (<)" out
}
