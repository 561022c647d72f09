#!/usr/bin/env bash
# runs: release
# The keys of Valkey arrive at both ports, and those of a Redis with TLS and users arrive in a secure cluster.
# VALKEY can name the server, of release 9 or later. Otherwise, micromamba installs it from conda-forge.
# shellcheck source=Tests/BlackBox/lib/moving.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/moving.sh"
require_packages openssl || exit 1
valkey=${VALKEY:-$root/.build/valkey/bin/valkey-server}
[[ -x $valkey ]] || micromamba create -qy -p "$root/.build/valkey" -c conda-forge 'valkey-server>=9' ||
    fail "Valkey cannot be installed with micromamba: set VALKEY"

new_port
source=$port
"$valkey" --bind 127.0.0.1 --port "$port" --save '' --repl-diskless-sync-delay 0 >valkey.log 2>&1 &
started+=($!)
says valkey 'Ready to accept' 60
start_target 1
# Redis 7 encodes a string of this size differently.
prints 1-1 resp "$source" "XADD stream:odd 1-1 f $(printf '%016378d' 1)"
file_arrives "$source"
prints 'REFUSED.*16378 bytes' resp "$atomic" 'DUMP stream:odd' 'DEL stream:odd'
rm dump.rdb
succeeds "${client[@]}" restore "$atomic" "$source"
prints '^:1 :1$' resp "$source" 'HEXPIRE hash:short 9000 FIELDS 1 1' 'HEXPIRE hash:many 9000 FIELDS 1 1'
follow fields "valkey://127.0.0.1:$source" --atomic-port --replace
succeeds resp "$source" 'XREADGROUP GROUP workers eve COUNT 3 STREAMS stream:many >' 'XACK stream:many workers 1-0'
stops fields "$pid" 1
for text in 'expiry of fields in “hash:short”' '2 left out'; do says fields "$text" 0; done
equal "$source" "$atomic"
prints 'REFUSED.*expiries' resp "$source" "MIGRATE 127.0.0.1 $atomic hash:short 1 60000"
commands_arrive "$source" "$valkey"

kill_now "${pids[1]}"
rm -r n1
succeeds "$toystore" secret secret
admin ca >ca.pem || fail "there is no CA"
TOYSTORE_SECRET_FILE=secret start_target 1
new_token mover --atomic-db 0
new_token reader --atomic-db 0 --read ''
succeeds openssl req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out cert.pem -subj /CN=redis \
    -addext subjectAltName=IP:127.0.0.1
new_port
url=rediss://ada@127.0.0.1:$port
start_redis tls --tls-port "$port" --tls-cert-file cert.pem --tls-key-file key.pem --tls-ca-cert-file cert.pem \
    --repl-diskless-sync-delay 0
succeeds resp "$port" 'ACL SETUSER ada on >hidden +psync +replconf +info' 'INCR n'
echo hidden >password
login=(--redis-password-file password --redis-cert cert.pem --redis-key key.pem)
refused 3 'CERTIFICATE_VERIFY_FAILED' admin import "$url" "${login[@]}"
login+=(--redis-ca cert.pem)
succeeds admin import "$url" "${login[@]}"
prints '^1$' admin get n
login+=(--atomic-port --tls-ca ca.pem)
refused 6 'may not write' "$toystore" import "$url" "${login[@]}" --token-file reader
follow secure "$url" "${login[@]}" --token-file mover
succeeds resp "$port" 'INCR n'
stops secure "$pid" 0
REDISCLI_AUTH=$(<mover) prints '^2$' redis-cli --tls --cacert ca.pem -p "$atomic" get n

for kind in ed25519 'ec -pkeyopt ec_paramgen_curve:P-521'; do
    read -ra words <<<"$kind"
    succeeds openssl req -x509 -newkey "${words[@]}" -nodes -keyout key.pem -out cert.pem -subj /CN=Generic-cert
    new_port
    url=rediss://127.0.0.1:$port
    start_redis nameless --tls-port "$port" --tls-cert-file cert.pem --tls-key-file key.pem --tls-auth-clients no \
        --repl-diskless-sync-delay 0
    refused 3 'does not name this host.*--redis-verify ca' admin import "$url" --redis-ca cert.pem
    refused 3 'with --redis-ca' admin import "$url" --redis-verify ca
    SSL_CERT_FILE=cert.pem succeeds admin import "$url" --redis-verify ca
    succeeds admin import "$url" --redis-verify none
done
echo "the keys of Valkey are imported, and imports work over TLS"
