#!/usr/bin/env bash
# runs: release
# A cluster works over IPv6: seeds, gossip, peers, HTTP, the command line, the benchmark and the export of spans.
# Addresses are printed with brackets, and can be passed back. A member with an IPv4 address can join too.
#
# The network namespace has ::1 even if the host does not, and counts only the datagrams of these nodes.
source "$(dirname "${BASH_SOURCE[0]}")/../../tools/lib/install.sh"
require_packages curl jq python3 redis-tools || exit 1
source "$(dirname "${BASH_SOURCE[0]}")/lib/namespace.sh"
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
toystore=${node_program%-node}

# answers STATUS ARGUMENT…: checks the status of a request of curl.
answers() {
    local code
    code=$(curl -s -m 20 -o "$folder/out" -w '%{http_code}' "${@:2}")
    [[ $code == "$1" ]] || fail "curl ${*:2} gets $code instead of $1" "$folder/out"
}

# counter NAME: prints a counter of the namespace's network stack.
counter() { nstat --ignore --noupdate --zeros "$1" | awk 'NR == 2 { print $2 }'; }

# exceeds NAME NUMBER: succeeds if that counter is above the number.
exceeds() { (($(counter "$1") > $2)); }

: >"$folder/collector.log"
python3 "$root/Tests/BlackBox/lib/collector.py" 4318 ::1 >>"$folder/collector.log" 2>&1 &
started+=($!)
says collector listening 60

start n1 --host ::1 --port 7400 --data-dir "$folder/n1" --partitions 16 --otlp-endpoint 'http://[::1]:4318'
says n1 '^ready .*rpc=\[::1\]:7400 http=\[::1\]:7401' 60
start n2 --host :: --insecure --advertise ::1 --port 7410 --data-dir "$folder/n2" --seed '[::1]:7400'
says n2 '^ready .*rpc=\[::1\]:7410' 60
# Another spelling of the address, through a configuration file that the node has written itself.
"$node_program" --host 0:0:0:0:0:0:0:1 --port 7420 --data-dir "$folder/n3" --seed ::1 --print-config >"$folder/n3.yaml"
start n3 --config "$folder/n3.yaml"
third=$pid
says n3 '^ready .*rpc=\[::1\]:7420' 60
export TOYSTORE_NODE='[::1]:7400'
settle
eventually exceeds Udp6InDatagrams 10

# Each member is reached at the addresses that the status has for it.
answers 200 'http://[::1]:7401/v1/cluster'
members=$(jq -r '.members | sort_by(.name)[] | "\(.address) \(.http)"' "$folder/out")
[[ $(xargs <<<"$members") == '[::1]:7400 [::1]:7401 [::1]:7410 [::1]:7411 [::1]:7420 [::1]:7421' ]] ||
    fail "the members have the addresses $members"
while read -r address http; do
    eventually curl -sf -m 20 -X PUT --data "$http" "http://$http/v1/kv/greeting?pw=all"
    [[ $("$toystore" get greeting --node "$address") == "$http" ]] || fail "the value is not at $address"
done <<<"$members"
"$toystore" status | grep -F '[::1]:7420' >/dev/null || fail "the status does not show the address with brackets"
"$toystore" get greeting --node '[::1]:9' 2>&1 | tee "$folder/out" >/dev/null
grep -qF '[::1]:9' "$folder/out" || fail "the error does not name the address" "$folder/out"

# The node's own page may write, and a page of another port or of another name may not.
url='http://[::1]:7401/v1/kv/page'
answers 200 'http://[::1]:7401/'
answers 204 -X PUT --data x -H 'Origin: http://[::1]:7401' "$url"
answers 403 -X PUT --data x -H 'Origin: http://[::1]:8080' "$url"
answers 403 -X PUT --data x -H 'Host: example.org:7401' "$url"
answers 200 'http://127.0.0.1:7411/v1/kv/page'

answers 200 -H "traceparent: 00-$(printf '%032d' 6)-00f067aa0ba902b7-01" "$url"
says collector "$(printf '%032d' 6)" 60

"$toystore-bench" --target '[::1]:7410' --duration 200ms --warmup 1ms --keys 10 --connections 1 --in-flight 1 \
    >"$folder/out" 2>&1 || fail "the benchmark has failed" "$folder/out"

[[ $(redis-cli -h ::1 -p 7402 set redis 6) == OK && $(redis-cli -h ::1 -p 7412 get redis) == 6 ]] ||
    fail "redis-cli does not work over IPv6"

kill_now "$third"
says n1 'member unreachable' 60
answers 204 -X PUT --data x "$url"

# The system rejects datagrams between n1 and this member. That must not close their sockets.
start n4 --port 7430 --engine memory --seed '[::1]:7400' --log-level trace
says n4 'gossip socket: sendto' 60
eventually curl -sf -m 20 'http://127.0.0.1:7431/v1/kv/page'
for port in 7400 7410 7430; do
    [[ -n $(ss -Huan "sport = :$port") ]] || fail "the UDP port $port was closed"
done
grep -F '[IPv' "$folder"/n?.log && fail "a log has an address in another form"

echo "three nodes work over IPv6, and a fourth with IPv4 beside them"
