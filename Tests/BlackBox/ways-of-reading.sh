#!/usr/bin/env bash
# runs: ci
# Gets, listings, waits, feeds, watches, exports and Redis clients agree on what is deleted, expired or restored. No
# interface stores a collection that Redis clients could not read.
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/secure.sh"
require_packages redis-tools || exit 1
start_cluster 1 0

# http PATH [OPTION…]: prints the body and the status of a response.
http() { curl -s -m 60 -w ' %{http_code}' "${@:2}" "$(url 1 "/v1/$1")" | tr -d '\n'; }
redis() { redis-cli -p $((ports[1] + 2)) "$@"; }
sibling=(-H 'X-Toystore-Context: none')

# -- A value, and a later delete that has not seen it --

cursor=$(http changes | cut -d '"' -f 6)
prints 204 http kv/hidden -X PUT -d 0 "${sibling[@]}"
prints 204 http kv/hidden -X DELETE "${sibling[@]}"
is_hidden() {
    prints '^0 200$' http kv/hidden
    prints ' 404$' http 'kv/hidden?resolve=latest'
    prints '^0$' redis exists hidden
}
is_hidden
for order in token key; do
    prints '"keys":\[\]' http "keys?order=$order&prefix=hidden&resolve=latest"
    prints '"key":"hidden"' http "keys?order=$order&prefix=hidden"
done
prints '"key":"hidden","context":"[^"]*","values":\[\]' http "changes?cursor=$cursor&resolve=latest"
prints ' 404$' http 'kv/hidden?resolve=latest&wait=10m' -H 'If-None-Match: *'
prints '^absent' "$toystore" watch hidden --latest --count 1
succeeds "$toystore" export keys.jsonl

# -- Expiry --

# The key may expire before a watch has begun, so it is renewed until both have printed it.
for name in key prefix; do : >"$name.log"; done
"$toystore" watch svc/a >>key.log 2>&1 &
started+=("$!")
"$toystore" watch --prefix svc/ >>prefix.log 2>&1 &
started+=("$!")
renew() { http 'kv/svc/a?ttl=1s' -X PUT -d up && grep ^value key.log && grep ^value prefix.log; }
eventually renew
ends_absent() { tail -n 1 "$1.log" | grep $'^absent\tsvc/a$'; }
eventually ends_absent key
eventually ends_absent prefix

prints OK redis set far v ex 999999999999
prints '^X-Toystore-Expires: 9999-12-31T23:59:59.999Z' curl -si "$(url 1 /v1/kv/far)"

# -- Malformed collections --

type=application/vnd.toystore.redis-hash.v1+json
bad='{"a":"1",}'
value="\"value\":\"$(printf %s "$bad" | base64)\",\"contentType\":\"$type\""
prints 204 http kv/hash -X PUT -H "Content-Type: $type" -d '{"a":"0"}'
for query in '' '?atomic=true'; do
    prints 'must be JSON.* 400$' http "kv/hash$query" -X PUT -H "Content-Type: $type" -d "$bad"
done
prints 'must be JSON' http kv:batch -H 'Content-Type: application/json' -d "[{\"op\":\"put\",\"key\":\"hash\",$value}]"
refused 2 'must be JSON' "$toystore" put hash "$bad" --content-type "$type"
refused 2 'must be JSON' "$toystore" put hash "$bad" --content-type "$type" --atomic
refused 2 'line 1.*must be JSON' "$toystore" import <(echo "{\"key\":\"hash\",\"values\":[{$value}]}")
prints '^0$' redis hget hash a

# -- A new cluster --

succeeds "$toystore" put config good
succeeds "$toystore" delete hidden
succeeds "$toystore" backup backup
succeeds "$toystore" restore backup
succeeds "$toystore" delete config
refused 1 'has left out 1 key deleted since the backup' "$toystore" restore backup
succeeds "$toystore" put config bad
tag=$(curl -si "$(url 1 /v1/kv/config)" | sed -nE 's/^ETag: ("[^"]+").*/\1/p')
kill_now "${pids[1]}"
rm -r n1
start_cluster 1 0
succeeds "$toystore" restore backup
prints '^good 200$' http 'kv/config?wait=10m' -H "If-None-Match: $tag"

for file in keys.jsonl "$root/Tests/EarlierReleases/hidden-export.jsonl"; do
    succeeds "$toystore" delete hidden
    prints '^imported 1 key$' "$toystore" import "$file"
    is_hidden
done
echo "all ways of reading agree on deletes, expiries and restores"
