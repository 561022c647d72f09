# What tools/record-archives and earlier-archives.sh share. Sourced first, not run.
# shellcheck source=tools/lib/install.sh
source "$(dirname "${BASH_SOURCE[0]}")/../../../tools/lib/install.sh"
require_packages curl jq python3 || exit 1
# shellcheck source=Tests/BlackBox/lib/namespace.sh
source "$(dirname "${BASH_SOURCE[0]}")/namespace.sh"
# shellcheck source=Tests/BlackBox/lib/archive.sh
source "$(dirname "${BASH_SOURCE[0]}")/archive.sh"
export TOYSTORE_CLUSTER=earlier TOYSTORE_TABLE_SHARDS=2

# open NAME [ARGUMENT…]: starts the node with this data directory at port 7400.
open() {
    start "$1" --data-dir "$1" --redis-atomic-port 7403 "${@:2}"
    node=$pid
    says "$1" '^ready ' 60
}
open_archiving() { open "$@" --archive "${place[@]}" --archive-every 1s --archive-keep 3650d; }
close() { kill "$node" && ends "$node" 60; }
groups() { succeeds python3 "$root/Tests/BlackBox/lib/recorded_groups.py" "$@"; }

# call OPERATION JSON: sends a request of DynamoDB.
call() { curl -sS --fail-with-body -m 60 -H "X-Amz-Target: DynamoDB_20120810.$1" --json "$2" http://127.0.0.1:7401; }
