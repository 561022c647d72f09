#!/usr/bin/env bash
# runs: release
# A command and a URL keep copies of a table equal to it, while nodes and triggers are killed. A command does not
# outlast its trigger's lease, and all that a trigger skips is reported.
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/secure.sh"
require_packages python3 openssl jq || exit 1
helper=(python3 -B "$root/Tests/BlackBox/tables/triggers.py")

# background LOG COMMAND…: starts a command; its pid is in `pid`.
background() {
    "${@:2}" >"$1.log" 2>&1 &
    pid=$!
    started+=("$pid")
}

# trigger LOG TABLE NAME ARGUMENT…: starts a copy, which is given only n1.
trigger() { background "$1" "$toystore" trigger --lease 6s --table "${@:2}"; }

# stop PID: ends a copy with SIGTERM.
stop() {
    kill "$1"
    ends "$1" 20
    ((status == 0)) || fail "a trigger has ended with $status at SIGTERM"
}

# listed TABLE NAME FILTER: applies a filter of jq to the row of a trigger.
listed() { "$toystore" trigger --table "$1" --list --json | jq -er ".triggers[] | select(.name == \"$2\") | $3"; }

holder() { listed source "$1" '.holder | split(" ")[2]'; }

has_lines() { (($(wc -l <"$1") >= $2)); }

is_gone() { [[ ! -e /proc/$1 ]]; }

advances() {
    local journal
    for journal in command.journal url.journal; do eventually has_lines "$journal" $(($(wc -l <"$journal") + 15)); done
}

start_copies() {
    trigger "command$1" source command --batch-size 10 -- "${helper[@]}" command
    trigger "url$1" source url --batch-size 10 --url "$function_url/url"
}

start_cluster 3 0
nodes=($((ports[1] + 1)) $((ports[2] + 1)) $((ports[3] + 1)))
refused 1 'does not have a stream' "$toystore" trigger a --table small -- true
for table in small source; do succeeds "${helper[@]}" create "${nodes[0]}" "$table"; done
succeeds "${helper[@]}" put "${nodes[0]}" small a poison b

# Only the failing record is skipped. The command does not read all of its input.
trigger picky small picky --json --max-attempts 2 -- sh -c '! grep -q poison'
eventually listed small picky '.recordsBehind == 0 and .gaps == 1'
stop "$pid"
prints '^poison$' jq -rs 'map(select(.event == "skipped").record.dynamodb.Keys.id.S) | join(",")' picky.log
succeeds listed small picky '.holder == null'

trigger flood small flood -- yes
says flood 'more than 6 MiB' 60
succeeds listed small flood '.recordsBehind == 3'
succeeds "$toystore" trigger flood --table small --remove
ends "$pid" 30
says flood 'was removed' 1

for signal in KILL STOP TERM; do
    trigger "$signal" small "$signal" -- sh -c 'trap "" TERM; setsid sleep 100 & echo "child $!" >&2; wait'
    says "$signal" '^child' 60
    kill "-$signal" "$pid"
    eventually is_gone "$(sed -n '/^child /{s///p;q}' "$signal.log")"
    kill_now "$pid"
done

new_port
function_url=http://127.0.0.1:$port
background server "${helper[@]}" serve "$port"
trigger silent small silent --function-timeout 500ms --url "$function_url/silent"
says silent 'within its timeout' 60
succeeds "$toystore" streams --purge small
says silent 'skipped records after .* which are gone' 60
stop "$pid"

touch command.journal url.journal
start_copies 0
background load "${helper[@]}" load "${nodes[@]}"
load=$pid
for index in 1 2 3; do
    start_copies "$index"
    for name in command url; do says "$name$index" 'waiting|reading' 60; done
    advances
    holders=("$(holder command)" "$(holder url)")
    kill_now "${pids[index]}" "${holders[@]}"
    advances
    restart "$index"
    says "n$index" '^ready ' 60
    settle
done
kill_now "${pids[@]}"
for index in 1 2 3; do restart "$index"; done
advances
touch finish
ends "$load" 60
((status == 0)) || fail "the writer has failed" load.log

new_port
succeeds openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=function -addext subjectAltName=IP:127.0.0.1 \
    -keyout key.pem -out certificate.pem
background secure-server "${helper[@]}" serve "$port" certificate.pem key.pem
trigger untrusting source secure --max-attempts 1 --url "https://127.0.0.1:$port/secure"
says untrusting 'cannot be reached.*CERTIFICATE_VERIFY_FAILED' 60
stop "$pid"
SSL_CERT_FILE=certificate.pem trigger secure source secure --url "https://127.0.0.1:$port/secure"

for name in command url secure; do
    eventually "${helper[@]}" compare "${nodes[0]}" "$name"
    cat out
    eventually listed source "$name" '.recordsBehind == 0 and .gaps == 0'
done
[[ ! -e injected ]] || fail "an item has reached a shell"
