#!/usr/bin/env bash
# runs: release
# With curl alone: keys are listed in their order, a read waits for a key, and a feed continues a listing, by long poll
# and as a stream that resumes at another node. A stop ends the waits, and a cursor from before a reaping gets a 410.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
start_cluster 3 0

# prints PATTERN COMMAND…: succeeds if the command's output matches.
prints() { grep -E "$1" <("${@:2}" 2>&1 | tee /dev/stderr); }
# expect PATTERN COMMAND…: fails unless the command's output matches.
expect() { prints "$@" >"$folder/out" 2>&1 || fail "this does not print \"$1\": ${*:2}" "$folder/out"; }
# get NODE PATH [OPTION…]: prints the body and the status of a response.
get() { curl -s -m 60 -w ' %{http_code}' "${@:3}" "$(url "$1" "/v1/$2")"; }
put() { eventually curl -sf -m 10 -X PUT --data "$2" "$(url 1 "/v1/kv/$1?w=all")"; }
delete() { eventually curl -sf -m 10 -X DELETE "$(url 1 "/v1/kv/$1?w=all")"; }
# field NAME: prints the strings with this name in the JSON of the input, in one line.
field() { grep -oE "\"$1\":\"[^\"]*\"" | cut -d '"' -f 4 | paste -sd ' '; }
keys() { get 2 "keys?order=key&$1" -H 'Accept: application/x-ndjson' | field key; }
# follow NAME NODE PATH [OPTION…]: sends a request in the background; its output is in $folder/NAME.log.
follow() {
    : >"$folder/$1.log"
    curl -sN -m 120 -w ' %{http_code}\n' "${@:4}" "$(url "$2" "/v1/$3")" >>"$folder/$1.log" &
    pid=$!
    started+=("$pid")
}
events=(-H 'Accept: text/event-stream')

for key in t/d t/b u/a t/e t/a s/z t/c; do put "$key" one; done
expect '^t/a t/b t/c t/d t/e$' keys 'prefix=t/&limit=2'
expect '^t/d t/c t/b$' keys 'start=t/b&end=t/e&reverse=true&limit=1'
expect '"keys":\[\{"key":"u/a","context":"[^"]+","values":\[\{[^}]*"value":"b25l"' \
    get 3 'keys?order=key&prefix=u/&values=true'
expect 'add order=key.*"status":400' get 1 'keys?start=a'

tag=$(get 1 kv/u/a -o /dev/null -D - | sed -nE 's/^ETag: ("[^"]+").*/\1/p')
expect '^ 304$' get 2 'kv/u/a?wait=100ms' -H "If-None-Match: $tag"
expect ' 404$' get 2 'kv/u/new?wait=100ms'
follow changed 2 'kv/u/a?wait=2m' -H "If-None-Match: $tag"
follow created 3 'kv/u/new?wait=2m'
follow deleted 3 'kv/s/z?wait=2m' -H 'If-None-Match: *'
put u/a two && put u/new three && delete s/z
says changed '^two 200$' 30
says created '^three 200$' 30
says deleted ' 404$' 30

cursor=$(get 1 'keys?order=key&prefix=t/' | field changes)
expect '^\{"changes":\[\],"cursor":"[^"]+","more":false\} 200$' get 2 "changes?prefix=t/&cursor=$cursor&wait=100ms"
follow poll 2 "changes?prefix=t/&cursor=$cursor&wait=2m"
put u/other one && delete t/a
says poll '^\{"changes":\[\{"key":"t/a","context":"[^"]+","values":\[\]\}\],.* 200$' 30

# A stream and a wait at a node that stops. The stream resumes at another node, with what it has missed.
follow waiting 3 'kv/never?wait=10m'
follow first 3 'changes?prefix=t/' "${events[@]}"
stream=$pid
says first '^id: ' 30
put t/f one
says first '^data: \{"key":"t/f"' 30
stop_node 3
ends "$stream" 20
((status == 0)) || fail "the stream does not end with its node" "$folder/first.log"
says waiting ' 503$' 20
eventually curl -sf -m 10 -X PUT --data one "$(url 1 /v1/kv/t/missed)"
last=$(sed -n 's/^id: //p' "$folder/first.log" | tail -n 1)
follow second 2 "changes?prefix=t/&cursor=$cursor" "${events[@]}" -H "Last-Event-ID: $last"
says second '^data: \{"key":"t/missed"' 30
grep -q '"key":"t/a"' "$folder/second.log" && fail "the cursor wins over Last-Event-ID" "$folder/second.log"

# A node alone, which reaps at once.
kill_now "$pid" "${pids[1]}" "${pids[2]}"
new_port
ports[1]=$port
start_alone() {
    start alone --port "$port" --data-dir "$folder/alone" --partitions 16 --replicas 1 --feed-history 1s --reap-every 1s
    pids[1]=$pid
    says alone '^ready ' 60
}
start_alone
put gone one
cursor=$(get 1 changes | field cursor)
delete gone
eventually prints ': no copy exists$' "$toystore" explain gone --node "127.0.0.1:$port"
# Until a restart, the journal in the node's memory still has the delete.
stop_node 1
start_alone
expect '"status":410,.*"urn:toystore:resync"' get 1 "changes?cursor=$cursor"
expect '^ 410$' get 1 changes "${events[@]}" -H "Last-Event-ID: $cursor"
