#!/usr/bin/env bash
# runs: release
# A node loses writes and a delete, and nobody has a hint for them. Anti-entropy counts and repairs them without a read.
# Then a byte of a value that nobody reads is flipped, and the scrub finds it.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
export TOYSTORE_COMPARE_EVERY=365d TOYSTORE_REAP_EVERY=365d
start_cluster 3 20
url=$(url 1)/v1

# while_stopped COMMAND [OPTION…]: runs a command while n3 is stopped.
while_stopped() {
    stop_node 3
    "$1" || fail "cannot $1"
    restart 3 "${@:2}"
    says n3 '^ready ' 60
    eventually "$toystore" status --check
}

back_up() { cp -a "$folder/n3/store" "$folder/old"; }
restore() { rm -r "$folder/n3/store" && cp -a "$folder/old" "$folder/n3/store"; }
flip() {
    local file offset
    IFS=: read -r file offset _ < <(grep -Habo 'value 19' "$folder"/n3/store/segment-*)
    printf X | dd of="$file" bs=1 seek="$offset" conv=notrunc status=none
}
has_no_hints() { ! curl -s "$url/cluster" | grep '"hintsPending":[1-9]'; }

eventually "$toystore" repair --now --check
while_stopped back_up
for key in 0 1 new; do eventually "$toystore" put "$key" changed --w all; done
eventually "$toystore" delete 2 --w all
eventually has_no_hints
while_stopped restore

[[ $(curl -s -o "$folder/out" -w '%{http_code}' -X POST "$url/repair?action=pause") == 202 ]] || fail "no pause" "$folder/out"
says n3 'repairs are paused' 20
"$toystore" verify >"$folder/out" 2>&1
(($? == 1)) && grep -q '^4 keys differ' "$folder/out" || fail "the 4 keys are not counted" "$folder/out"
grep -q '^“new”: n3 has no copy$' "$folder/out" && grep -q '^“2”: n3 lacks writes' "$folder/out" ||
    fail "the keys are not named" "$folder/out"
"$toystore" explain 2 >"$folder/out" && grep -q ': deleted$' "$folder/out" && grep -q '^n3 *owner *behind *7 B' "$folder/out" ||
    fail "the lost delete is not explained" "$folder/out"
curl -s "$url/explain/new" | grep -q '"state":"missing"' || fail "the lost write is not explained"
curl -s "$url/repair?local=true" | grep -q '"divergentKeys":4' || fail "n1 does not count the 4 keys"
eventually "$toystore" get 1 --r all
has_read_repair() { curl -s "$url/repair?local=true" | grep -q '"readRepairs":[1-9]'; }
eventually has_read_repair

# Only n3 repairs after its restart.
stop_node 3
restart 3 --compare-every 1s
says n3 'repaired keys that differed' 60
"$toystore" status --check >"$folder/out" 2>&1 && fail "the check passes while repairs are paused" "$folder/out"
eventually "$toystore" repair --resume
eventually "$toystore" status --check
eventually "$toystore" repair --now --check

while_stopped flip --scrub-every 1s
says n3 'damaged partitions were restored' 60
eventually "$toystore" repair --now --check

kill_now "${pids[1]}" "${pids[2]}"
url=$(url 3)/v1
[[ $(curl -s "$url/kv/{0,1,new,19}?r=1") == 'changedchangedchangedvalue 19' ]] || fail "n3 lacks values" "$folder/n3.log"
[[ $(curl -s -o /dev/null -w '%{http_code}' "$url/kv/2?r=1") == 404 ]] || fail "n3 has a deleted value"
export TOYSTORE_NODE=127.0.0.1:${ports[3]}
"$toystore" verify >"$folder/out" 2>&1 && fail "copies that cannot be reached count as equal" "$folder/out"
eventually "$toystore" put 3 alone --w 1
has_hint() { grep 'n3 has a hint for n1' <("$toystore" explain 3); }
eventually has_hint
for verb in 'explain 3' 'repair --pause'; do
    "$toystore" $verb >"$folder/out" 2>&1
    (($? == 3)) || fail "$verb does not say that it has missed members" "$folder/out"
done
echo "lost writes, a lost delete and a flipped byte are repaired without a read"
