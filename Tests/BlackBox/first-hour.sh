#!/usr/bin/env bash
# runs: release
# The README and the guides of its first hour work in their order, on terminals, with one network and in one folder. So
# no guide may leave a node or data behind that breaks a later one. guides/in_order.py says what is done between them.
#
#   first-hour.sh [DOCUMENT…]   follows these documents instead
here=$(dirname "${BASH_SOURCE[0]}")
# shellcheck source=tools/lib/install.sh
source "$here/../../tools/lib/install.sh"
require_packages curl jq nodejs python3 python3-requests redis-tools || exit 1
bash -c 'source "$0" && require_aws_clients' "$here/lib/tables.sh" || exit 1
# shellcheck source=Tests/BlackBox/lib/namespace.sh
source "$here/lib/namespace.sh"
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$here/lib/nodes.sh"

# The operator's guide is left out, because it has machines of its own.
(($#)) || set -- "$root"/{README,Modules/Guides/{FirstSteps,Concepts,ApplicationGuide,Redis,AtomicRedis,DynamoDB,Backups}}.md

# When the first process of a namespace for process IDs ends, so does everything that the documents have started.
unshare --pid --mount-proc --kill-child bash -c '"$@"; exit' - \
    python3 -B "$root/Tests/BlackBox/guides/in_order.py" "$(dirname "$node_program")" "$folder" "$@" &
started+=($!)
wait $! || exit 1
