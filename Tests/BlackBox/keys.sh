#!/usr/bin/env bash
# runs: release
# Keys are listed while a member joins and while members are dead, and deleted by their prefix. An export is interrupted
# and resumed, and imported twice into a cluster with other partitions, replicas and hash, which then has the same data.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
start_cluster 3 0
url=$(url 1)/v1

# prints PATTERN COMMAND…: fails unless the command's output matches.
prints() {
    "${@:2}" >"$folder/out" 2>&1 </dev/null
    grep -qE "$1" "$folder/out" || fail "this does not print \"$1\": ${*:2}" "$folder/out"
}
# lists_all WHEN: fails unless a listing has exactly the expected keys.
lists_all() {
    "$toystore" keys --key-encoding percent >"$folder/listed" 2>"$folder/out" || fail "no listing $1" "$folder/out"
    sort "$folder/listed" | diff - "$folder/expected" >"$folder/out" || fail "the listing is wrong $1" "$folder/out"
}
# data FILE: prints the keys of an export without the times of their writes.
data() { grep '"values"' "$1" | sed -E 's/,"writtenMilliseconds":[0-9]+//g' | sort; }

printf '{"key":"%s","values":[{"value":"dmFsdWU="}]}\n' item/{1..1100} temp/{1..20} >"$folder/made.ndjson"
prints '^imported 1 120 keys$' "$toystore" import "$folder/made.ndjson"
printf '\x00\xff\n' | "$toystore" put -q --key-encoding percent %FF%00%0A - --content-type image/x || fail "no binary key"
for value in milk eggs; do eventually "$toystore" put cart "$value" --context none; done
eventually "$toystore" put session value --ttl 1h

prints 'would delete 20 keys' "$toystore" delete --prefix temp/
prints '^deleted 20 keys$' "$toystore" delete --prefix temp/ --yes
printf '%s\n' item/{1..1100} %FF%00%0A cart session | sort >"$folder/expected"
lists_all "after the deletes"
prints '^\{"keys":\[\{"keyBase64":"/wAK"\}\],"missing":\[\]\}$' curl -s "$url/keys?prefix=%ff&r=all"

new_port
start n4 --port "$port" --data-dir "$folder/n4" --seed "$TOYSTORE_NODE" --transfer-rate 64KiB
pids[4]=$pid
deadline=$((SECONDS + 60))
until lists_all "while n4 joins" && grep -q '^ready ' "$folder/n4.log" &&
    "$toystore" wait --at-most 200ms &>/dev/null; do
    ((SECONDS <= deadline)) || fail "n4 does not join" "$folder/n4.log"
done
kill_now "${pids[2]}"
lists_all "without n2"
grep -q 'listed without n2' <("$toystore" keys --limit 1 2>&1) || fail "a listing does not say that n2 is missing"

prints '^ *"n2"$' "$toystore" export >(cat >/dev/null) --prefix cart --json

# The limit on the size of files ends the export in its second page, within a line.
"$toystore" export - >"$folder/whole.ndjson" 2>"$folder/out" || fail "the export fails" "$folder/out"
kibibytes=$(($(wc -c <"$folder/whole.ndjson") / 1024 - 1))
(ulimit -c 0 -f "$kibibytes" && "$toystore" export "$folder/export.ndjson") &>/dev/null && fail "no interruption"
grep -q '"checkpoint"' "$folder/export.ndjson" || fail "the interrupted export has no checkpoint"
cp "$folder/export.ndjson" "$folder/part.ndjson"
prints 'Continue its export with --resume' "$toystore" export "$folder/export.ndjson"
prints '^exported 1 103 keys$' "$toystore" export "$folder/export.ndjson" --resume
diff <(data "$folder/export.ndjson") <(data "$folder/whole.ndjson") >"$folder/out" || fail "exports differ" "$folder/out"

kill_now "${pids[3]}" "${pids[4]}"
prints '"missing":\[.*"name":"n[234]".*"status":503' curl -s "$url/keys"

new_port
start other --port "$port" --data-dir "$folder/other" --partitions 16 --replicas 1 --hash md5
says other '^ready ' 60
export TOYSTORE_NODE=127.0.0.1:$port
prints 'not an export of this cluster' "$toystore" export "$folder/part.ndjson" --resume
prints 'lacks some keys of its export' "$toystore" import "$folder/part.ndjson"
prints '^imported [0-9]+ keys; 1 [0-9]+ already there$' "$toystore" import "$folder/export.ndjson"
"$toystore" import - <"$folder/export.ndjson" >"$folder/out" 2>&1
grep -q '^imported 0 keys; 1 103 already there$' "$folder/out" || fail "a repeated import writes" "$folder/out"
prints '^exported 1 103 keys$' "$toystore" export "$folder/copy.ndjson"
diff <(data "$folder/copy.ndjson") <(data "$folder/whole.ndjson") >"$folder/out" || fail "the copy differs" "$folder/out"
echo "keys are listed, deleted, exported and imported"
