#!/usr/bin/env bash
# runs: release
# Three nodes of release 0.5 are upgraded one after another, while clients use tables and queues at all of them. boto3
# repeats some answered calls at other nodes, as if their replies were lost. Each call counts once, transfers keep their
# sum, a global index equals its table, and no job is lost or repeated. The mixed cluster restores a backup of 0.5.
# At each stage, every running node also writes and reads an indexed table with deep trees, and adds to a hot counter.
version=0.5
# shellcheck source=Tests/BlackBox/lib/upgrade.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/upgrade.sh"
start_earlier_cluster
succeeds "$old/toystore" backup backup
begin_loads

restores_in_place() {
    succeeds "${copies[@]}" show orders
    mv out original
    "$new/toystore" restore backup --table orders --replace >out 2>&1 &&
        fail "a mixed cluster has replaced a table" out
    grep -q 'delete the table' out || fail "the refusal names no remedy" out
    succeeds "${copies[@]}" delete orders
    prints 'orders was restored' "$new/toystore" restore backup --table orders
    succeeds "${copies[@]}" show orders
    cmp original out || fail "the restored table differs"
}

enable_stream() {
    dynamodb update-table --table-name orders --stream-specification StreamEnabled=true,StreamViewType=NEW_IMAGE
}

for index in 1 2 3; do
    upgrade "$index"
    ((index != 1)) || restores_in_place
    ((index != 2)) || refused 3 'one instant: .*n3 runs a release' "$new/toystore" backup mixed
    ((index != 2)) || prints '"oneInstant" : false' "$new/toystore" backup mixed --partial --json
    ((index != 2)) || prints 'n3 runs a release' enable_stream
    ((index != 2)) || refused 3 'n3 runs a release' "$new/toystore" streams
    ((index != 2)) || refused 3 'n3 runs a release' "$new/toystore" repair --lost
done

end_loads
# The earlier release restores a table that was read from a snapshot, without its stream.
succeeds enable_stream
prints '"oneInstant" : true' "$new/toystore" backup later --json
succeeds "${copies[@]}" delete orders
prints 'orders was restored' "$old/toystore" restore later --table orders
succeeds "${copies[@]}" show orders
cmp original out || fail "the table that $release has restored differs"
echo "a rolling upgrade from $release: $(tail -n 1 queues.log)"
