#!/usr/bin/env bash
# runs: release
# A byte is flipped in each file of one of five nodes while a client writes. No acknowledged write is lost, and no wrong
# value is served: neither while the node runs, nor after its restart. (In Jepsen's test of NATS 2.12.1, one flipped bit
# at one of five nodes lost half of the writes.)
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
start_cluster 5 0
touch "$folder/acknowledged"

write_on() {
    local key
    for ((key = 0; key < 5000; key++)); do
        [[ -e $folder/enough ]] && break
        curl -sf -m 5 -X PUT --data "value $key;" "$(url $((key % 2 + 1)))/v1/kv/$key" && echo "$key" >>"$folder/acknowledged"
    done
}
has_written() { (($(wc -l <"$folder/acknowledged") >= $1)); }

# flip FILE [OFFSET]: inverts a byte, by default in the middle of what has been written to the file.
flip() {
    local offset byte
    offset=$(grep -abo 'value [0-9]*;' "$1" | awk -F : '{ found[NR] = $1 } END { print found[int((NR + 1) / 2)] }')
    offset=${2:-${offset:-$(($(stat -c %s "$1") / 2))}}
    byte=$(od -An -tu1 -j "$offset" -N 1 "$1")
    printf "\\$(printf %03o $((byte ^ 255)))" | dd of="$1" bs=1 seek="$offset" conv=notrunc status=none
}

flip_all() {
    local file
    mapfile -t files < <(find "$1" -type f -size +0)
    ((${#files[@]} >= 3)) || fail "there are only these files: ${files[*]}"
    for file in "${files[@]}"; do flip "$file"; done
}

# check NODE QUERY: reads every key that was acknowledged, and compares the values.
check() {
    cp "$folder/acknowledged" "$folder/keys"
    sed "s#.*#url = $(url "$1")/v1/kv/&?$2#" "$folder/keys" | curl -s -K - >"$folder/read"
    [[ $(<"$folder/read") == "$(sed 's/.*/value &;/' "$folder/keys" | tr -d '\n')" ]] ||
        fail "n$1 serves wrong values with $2, or none: $(sed 's/value [0-9]*;//g' "$folder/read" | head -c 300)" "$folder/n3.log"
}

write_on &
writer=$!
started+=("$writer")
# A clean stop leaves a checkpoint, so that there is a file of each kind.
eventually has_written 60
stop_node 3
restart 3 --seed "$TOYSTORE_NODE"
says n3 '^ready ' 60
eventually has_written $(($(wc -l <"$folder/acknowledged") + 60))

# A node starts with a damaged store, and the others restore what it has lost.
kill_now "${pids[3]}"
flip_all "$folder/n3/store"
restart 3 --seed "$TOYSTORE_NODE"
says n3 '^ready ' 60
eventually "$toystore" repair --now --check
check 3 r=3

kill -STOP "${pids[3]}"
flip_all "$folder/n3"
cp -a "$folder/n3" "$folder/damaged"
kill -CONT "${pids[3]}"
check 3 r=2

# It does not start with a damaged identity. A running node may replace some files, so it gets them as they were.
kill_now "${pids[3]}"
rm -r "$folder/n3" && mv "$folder/damaged" "$folder/n3"
restart 3 --seed "$TOYSTORE_NODE"
ends "$pid" 20
((status != 0)) && grep -q 'damaged' "$folder/n3.log" || fail "n3 does not report its damaged identity" "$folder/n3.log"
rm -r "$folder/n3"
restart 3 --seed "$TOYSTORE_NODE" --replace n3
says n3 '^ready ' 60
touch "$folder/enough"
wait "$writer"
settle
check 3 r=3
echo "with a flipped byte in each of ${#files[@]} files, all $(wc -l <"$folder/keys") acknowledged writes are served intact"

# Two members have a wrong byte in the head of a record. Both find out its key, so no other key is in doubt.
curl -s -X PUT --data late "$(url 1)/v1/kv/late[1-40]?w=all"
kill_now "${pids[4]}" "${pids[5]}"
for index in 4 5; do
    segment=$(grep -l late "$folder/n$index"/store/segment-* | tail -n 1)
    flip "$segment" $(($(grep -abo 'late[0-9]' "$segment" | tail -n 8 | head -n 1 | cut -d : -f 1) - 10))
    restart "$index" --seed "$TOYSTORE_NODE"
done
for index in 4 5; do says "n$index" '^ready ' 60; done
eventually "$toystore" repair --now --check
codes=$(curl -s -o "$folder/answer" -w '%{http_code}\n' "$(url 1)/v1/kv/unwritten[1-40]?r=all" | grep -oE '[0-9]{3}$' | sort -u | xargs)
[[ $codes == 404 ]] || fail "keys that were never written are answered with $codes" "$folder/n4.log"
echo "with a flipped byte in a head at each of two members, absent keys are absent"
