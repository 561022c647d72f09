#!/usr/bin/env bash
# runs: release
# Three nodes take writes without each other, so that one key gets more bytes, and one more siblings, than any node
# accepts from clients. A backup, an archive, a standby and an export each bring them to a node with lower limits.
# shellcheck source=Tests/BlackBox/lib/archive.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/archive.sh"
cluster_options+=(--max-value-size 7MiB)
start_cluster 3 0

# digest PREFIX: prints the name of each key after the prefix, the number of its values, and their checksum in order.
digest() {
    local key
    for key in large many; do
        "$toystore" export --prefix "$1$key" - 2>errors | jq -r 'select(.key).values[].value' >values
        echo "$key $(wc -l <values) $(cksum <values)"
    done
}
# is_whole WHAT INDEX [PREFIX]: fails unless a node has all values.
is_whole() {
    at "$2" digest "${3-}" | diff expected - >out || fail "$1 has not kept all siblings" out
    echo "$1 keeps all siblings"
}
# put INDEX KEYS ARGUMENT…: adds a sibling at one node, for each key of a pattern of curl.
put() {
    curl -s -o /dev/null -w '%{http_code}\n' -X PUT -H 'x-toystore-context: none' "${@:3}" "$(url "$1")/v1/kv/$2" >codes
    [[ $(sort -u codes) == 204 ]] || fail "n$1 answers $(sort -u codes | xargs) for $2" "n$1.log"
}

for index in 1 2 3; do stop_node "$index"; done
for index in 1 2 3; do
    serve "$index" "${cluster_options[@]}"
    eventually at "$index" "$toystore" put alone "$index" --w 1
    head -c $((6 << 20)) /dev/urandom >value
    put "$index" 'large?w=1' --data-binary @value
    put "$index" 'many?w=1#[1-100]' --data "$index"
    stop_node "$index"
done
for index in 1 2 3; do serve "$index" "${cluster_options[@]}" --archive archive --archive-every 1s; done
settle
for key in large many; do eventually curl -sf -o /dev/null "$(url 1)/v1/kv/$key?r=all"; done
digest '' >expected
[[ $(cut -d ' ' -f 2 expected | xargs) == '3 300' ]] || fail "the keys lack siblings" expected
succeeds "$toystore" backup backup
succeeds "$toystore" export keys.jsonl
await_point

succeeds "$toystore" restore backup --as-writes large --as again/large
succeeds "$toystore" restore backup --as-writes many --as again/many
is_whole "a restore as writes" 2 again/
for index in 1 2 3; do stop_node "$index"; done

serve 4
at 4 succeeds "$toystore" restore backup
is_whole "a restore of a backup" 4
at 4 succeeds "$toystore" restore backup --as-writes large --as lower/large
at 4 succeeds "$toystore" restore backup --as-writes many --as lower/many
is_whole "a restore as writes of values above the limit" 4 lower/
stop_node 4

serve 5
at 5 succeeds restore --at "$instant"
is_whole "a restore of an archive" 5
stop_node 5

serve 6
at 6 succeeds "$toystore" import keys.jsonl
at 6 prints 'already there' "$toystore" import keys.jsonl
is_whole "an import" 6
stop_node 6

serve 7
at 7 background follower "$toystore" restore archive --follow
# The key `large` is above the size at which the check fails.
eventually holds ".standby.point >= $point" at 7 "$toystore" status --check --ignore size
at 7 succeeds "$toystore" promote
is_whole "a standby" 7
