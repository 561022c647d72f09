#!/usr/bin/env bash
# runs: release
# A cluster that has a secret from its birth: real clients accept it, a capture shows nothing, mistakes are explained at
# both ends, and its tokens survive new addresses, wrong clocks, a lost secret, the loss of nodes, and a restore.
venv=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)/.build/venv-security
# shellcheck source=tools/lib/install.sh
source "${venv%/.build/*}/tools/lib/install.sh"
# Installed first, because there is no network in the namespace.
require_packages curl faketime redis-tools tcpdump python3-venv || exit 1
require_python_package "$venv" redis 'redis==8.2.1' || exit 1
# shellcheck source=Tests/BlackBox/lib/namespace.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/namespace.sh"
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/secure.sh"

# capture FILE: records all packets of this namespace; the pid is in `capturing`.
capture() {
    : >"$1.log"
    tcpdump -i lo -Z root -U --immediate-mode -B 32768 -w "$1" >"$1.log" 2>&1 &
    capturing=$!
    started+=("$!")
    says "$1" 'listening on' 20
}

gossip_is_readable() { (($(tcpdump -r "$1" -A udp 2>/dev/null | grep -c '127\.0\.0\.1[^.]') > 0)); }
https() { curl -sS -m 30 --cacert ca.pem -w ' %{http_code}' "https://127.0.0.1:$((ports[$1] + 1))$2" "${@:3}"; }
redis() { redis-cli --no-auth-warning --tls --cacert ca.pem -p $((ports[$1] + 2)) "${@:2}"; }

# -- Without a secret, a capture shows everything --

capture plain
start_cluster 2 0
succeeds "$toystore" put hidden-key hidden-value
eventually grep -qa hidden-value plain
eventually gossip_is_readable plain
kill_now "$capturing" "${pids[@]}"
rm -r n1 n2

# -- Clients --

for name in secret other; do
    succeeds "$toystore" secret "$name"
    "$toystore" ca --secret-file "$name" >"$name.pem" || fail "there is no CA"
done
mv secret.pem ca.pem
refused 2 'exists, and is unchanged' "$toystore" secret secret
capture sealed
TOYSTORE_LOG_LEVEL=trace TOYSTORE_SECRET_FILE=secret start_cluster 3 0
for name in app brief; do new_token "$name" --read hidden- --write hidden-; done
new_token monitor
app=$(<app)
refused 1 'there is a token named app' admin token create app

prints ' 204$' https 1 /v1/kv/hidden-key -X PUT -d hidden-value -H "Authorization: Bearer $app"
prints '^hidden-value 200$' https 2 /v1/kv/hidden-key -u ":$app"
prints '^hidden-value$' redis 3 -a "$app" get hidden-key
prints '^hidden-value$' redis 3 --user app --pass "$app" -3 get hidden-key
prints '^hidden-value$' "$toystore" get hidden-key --token-file app --tls-ca ca.pem
prints '^hidden-value$' env TOYSTORE_TOKEN="$app" TOYSTORE_TLS_CA=ca.pem "$toystore" get hidden-key
succeeds "$toystore" token create piped --secret-file <(cat secret)
"$venv/bin/python" "$root/Tests/BlackBox/security/clients.py" "${ports[3]}" ca.pem "$(<brief)" \
    "$toystore" token revoke brief --secret-file secret || fail "Python's clients have failed" n3.log
prints 'hidden-key-python' "$toystore" export - --prefix hidden-key --token-file app --tls-ca ca.pem
succeeds admin backup backup

kill "$capturing" && ends "$capturing" 20
(($(tcpdump -r sealed udp 2>/dev/null | wc -l) > 5)) || fail "the capture has no gossip"
grep -aoE 'hidden-|toy_[0-9a-f]{8}' sealed >out && fail "the capture has a key, a value or a token" out
gossip_is_readable sealed && fail "the gossip can be read"

# -- Mistakes --

refused 6 'requires TLS' "$toystore" status
refused 6 'requires a token' "$toystore" status --tls-ca ca.pem
refused 6 'was revoked' "$toystore" status --tls-ca ca.pem --token-file brief
refused 6 'may not write this key' "$toystore" put other 1 --tls-ca ca.pem --token-file app
refused 6 'not an administrator' "$toystore" token create mine --admin --tls-ca ca.pem --token-file app
refused 6 'not an administrator' "$toystore" backup stolen --tls-ca ca.pem --token-file app
refused 3 'different secrets' "$toystore" status --secret-file other
refused 3 'not from this secret or CA' "$toystore" status --tls-ca other.pem --token-file app
refused 3 'not from a trusted CA' "$toystore" status --token-file app
refused 2 'has a secret instead of a token' "$toystore" status --token-file secret
refused 2 'give its path, not its content' "$toystore" status --token-file "$app"
prints 'requires TLS' curl -sS "$(url 1 /v1/kv/hidden-key)"
succeeds curl -fsS "$(url 1 /readyz)"
prints 'requires a token' https 1 /metrics
prints 'requires TLS' redis-cli -p $((ports[1] + 2)) get hidden-key
prints 'WRONGPASS' redis 1 -a "${app%????????}00000000" get hidden-key
for reason in 'requires TLS' 'requires a token' 'was revoked' 'may not write' 'does not trust' 'not one of this cluster'; do
    says n1 "audit: .*$reason" 10
done
says n1 'audit: administrative action.*revokeToken' 10

refused 2 'takes no --read, --write or --redis-db' admin token create x --admin --redis-db 1

# Time alone ends a token, and a handshake that stalls.
new_token passing --expires 2s
has_expired() { https 2 /v1/cluster -u ":$(<passing)" | grep 'has expired'; }
exec 3<>"/dev/tcp/127.0.0.1/${ports[1]}" && printf '\x16' >&3
eventually has_expired
says n1 'its handshake takes too long' 20
exec 3>&-
succeeds admin token revoke passing
printf 'gossip' >"/dev/udp/127.0.0.1/${ports[2]}"
says n2 'gossip ignored.*it is in plaintext' 10

new_port
start open --port "$port" --data-dir open --seed "$TOYSTORE_NODE"
says open 'requires TLS.*--secret-file' 60
kill_now "$pid"
start foreign --port "$port" --data-dir foreign --seed "$TOYSTORE_NODE" --secret-file other
says foreign 'different secrets' 60
kill_now "$pid"

https 1 /metrics -u ":$(<monitor)" >metrics.log
grep -q '^toystore_' metrics.log || fail "there are no metrics" metrics.log
TOYSTORE_TOKEN=$app "$node_program" --secret-file secret --print-config >settings.log || fail "there are no settings"
cut -c 9- secret app brief monitor >needles
written=(./*.log n[123] backup)
grep -rlaF -f needles "${written[@]}" >out && fail "these have a secret or a token" out
find secret n[123] backup/access -perm /077 >out
[[ -s out ]] && fail "others may use these files" out

# -- Nodes that have missed a revocation --

for name in away former; do new_token "$name"; done
kill_now "${pids[3]}"
succeeds admin token revoke away
restart 3 --secret-file secret
says n3 '^ready ' 60
prints 'was revoked' https 3 /v1/cluster -u ":$(<away)"
# If the others are silent, it waits for them before it serves clients.
kill_now "${pids[3]}"
kill -STOP "${pids[1]}" "${pids[2]}"
begun=$(date +%s%3N)
restart 3 --secret-file secret
eventually https 3 /healthz
waited=$(($(date +%s%3N) - begun))
kill -CONT "${pids[1]}" "${pids[2]}"
((waited >= 2000)) || fail "a node serves after $waited ms, without having heard of revocations" n3.log
eventually admin status --check

new_port
ports[4]=$port
start n4 --port "$port" --data-dir n4 --seed "$TOYSTORE_NODE" --secret-file secret
says n4 '^ready ' 60
succeeds admin leave n4 --wait
succeeds admin token revoke former
is_revoked_at_n4() { https 4 /v1/cluster -u ":$(<former)" | grep 'was revoked'; }
eventually is_revoked_at_n4
kill_now "$pid"

# -- New addresses, and clocks that are ten years off --

kill_now "${pids[@]}"
refused 1 'so this node needs --secret-file' timeout 60 "$node_program" --name n1 --port "${ports[1]}" --data-dir n1
offsets=([1]=+0 -10y +10y)
for index in 1 2 3; do
    FAKETIME=${offsets[index]} FAKETIME_DONT_FAKE_MONOTONIC=1 LD_PRELOAD=$(ls /usr/lib/*/faketime/libfaketimeMT.so.1) \
        restart "$index" --secret-file secret --host "127.0.0.1$index" --seed "127.0.0.11:${ports[1]}"
done
reads_all() { "$toystore" get hidden-key --r all --strict --token-file app --tls-ca ca.pem "$@"; }
for index in 1 2 3; do eventually reads_all --node "127.0.0.1$index:${ports[index]}"; done

# -- A lost secret, and a node alone --

kill_now "${pids[@]}"
mv other secret && mv other.pem ca.pem
restart 3 --secret-file secret
says n3 '^ready ' 60
prints ' 200$' https 3 /v1/cluster -u ":$app"
prints 'was revoked' https 3 /v1/cluster -u ":$(<brief)"
refused 3 'a majority of the members' admin token create late --node "127.0.0.1:${ports[3]}"
for index in 1 2; do restart "$index" --secret-file secret --seed "127.0.0.1:${ports[3]}"; done
eventually reads_all

# -- A restore into a new cluster --

kill_now "${pids[@]}"
rm -r n[123]
TOYSTORE_SECRET_FILE=secret start_cluster 1 0
succeeds admin restore backup --no-tokens
prints 'not one of this cluster' https 1 /v1/cluster -u ":$app"
prints 'valid: app, monitor, piped$' admin restore backup
prints '^hidden-value 200$' https 1 /v1/kv/hidden-key -u ":$app"
prints 'was revoked' https 1 /v1/cluster -u ":$(<brief)"
truncate -s -1 backup/access
refused 1 'tokens of the backup.*damaged' "$toystore" backup backup --verify

echo "a cluster with a secret shows nothing on the wire, explains each refusal, and keeps its tokens"
