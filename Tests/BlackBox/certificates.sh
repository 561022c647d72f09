#!/usr/bin/env bash
# runs: release
# Certificates, keys and CAs as people have them: a node and the command line take what OpenSSL takes, or say why
# not. Then clients of TLS 1.2, and a token for one database of Redis.
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/secure.sh"
require_packages curl openssl redis-tools faketime || exit 1
# The command `faketime` fails if a killed process with the same ID has left its semaphore. The library does not.
library=$(ls /usr/lib/*/faketime/libfaketimeMT.so.1)

# new_key NAME ALGORITHM: creates NAME.key.
new_key() {
    local options=(-algorithm "$2")
    [[ $2 == P-* ]] && options=(-algorithm EC -pkeyopt "ec_paramgen_curve:$2")
    succeeds openssl genpkey "${options[@]}" -out "$1.key"
}

# issue NAME ISSUER OPTION…: creates NAME.pem, and a key if there is none. It is a CA's unless the name begins with
# "leaf". The issuer - stands for itself. It is valid for 30 days from `since`.
issue() {
    local options=(-addext 'basicConstraints=critical,CA:TRUE')
    [[ $1 == leaf* ]] && options=(-addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1)
    [[ $2 == - ]] || options+=(-CA "$2.pem" -CAkey "$2.key")
    [[ -f $1.key ]] || new_key "$1" P-256
    succeeds env FAKETIME="${since:--1d}" LD_PRELOAD="$library" \
        openssl req -x509 -key "$1.key" -days 30 -subj "/CN=$1" "${options[@]}" -out "$1.pem" "${@:3}"
}

# provide KEY CA CERTIFICATE…: gives the node these files at once.
provide() {
    local next
    next=$(mktemp -d mount.XXXX)
    cp "$1" "$next/key" && cp "$2" "$next/ca" && cat "${@:3}" >"$next/chain"
    ln -sfn "$next" next && mv -T next files
}

# takes KEY CA CERTIFICATE…: fails unless the node reloads these files, and the command line connects with that CA.
reloads=0
has_reloaded() { (($(grep -c 'certificate was reloaded' n1.log) == reloads)); }
takes() {
    provide "$@"
    reloads=$((reloads + 1))
    kill -HUP "$pid"
    eventually has_reloaded
    succeeds "$toystore" get key --token-file token --tls-ca "$2"
}

# rejects PATTERN KEY CA CERTIFICATE…: fails unless a start with these files ends as one with a wrong setting does.
rejects() {
    cat "${@:4}" >rejected.pem
    refused 2 "$1" timeout 60 "$node_program" --port "$other_port" --engine memory --secret-file secret \
        --tls-key "$2" --tls-ca "$3" --tls-cert rejected.pem
}

succeeds "$toystore" secret secret
issue root -
issue upper root
issue lower upper
issue leaf lower
provide leaf.key root.pem leaf.pem lower.pem upper.pem
new_port
other_port=$port
new_port
start n1 --port "$port" --engine memory --partitions 64 --secret-file secret --tls-min-version 1.2 \
    --tls-cert files/chain --tls-key files/key --tls-ca files/ca
says n1 '^ready ' 60
export TOYSTORE_NODE=127.0.0.1:$port
new_token token --redis-db 0 --read '' --write ''
succeeds "$toystore" put key value --token-file token --tls-ca root.pem

# -- Whom a client trusts --

succeeds "$toystore" get key --token-file token --tls-ca upper.pem
succeeds env SSL_CERT_FILE=root.pem "$toystore" get key --token-file token
mkdir trusted && cp root.pem leaf.key trusted
succeeds env SSL_CERT_DIR=missing:trusted "$toystore" get key --token-file token
refused 2 'SSL_CERT_FILE: cannot read' env SSL_CERT_FILE=missing "$toystore" get key --token-file token
issue other root
refused 3 'not from a trusted CA' "$toystore" get key --token-file token --tls-ca other.pem

# -- Chains --

takes leaf.key root.pem leaf.pem other.pem root.pem upper.pem lower.pem
rejects 'no CA in root.pem has signed' leaf.key root.pem leaf.pem upper.pem
rejects 'must be the first' leaf.key root.pem lower.pem leaf.pem upper.pem

# An expired root, and the certificate of an issuer from before its renewal.
since=-60d issue old -
mv lower.pem renewed.pem
since=-60d issue lower upper
takes leaf.key root.pem leaf.pem lower.pem renewed.pem upper.pem old.pem
provide leaf.key root.pem leaf.pem lower.pem upper.pem
says n1 'last good one stays in use.*has expired' 20

new_key rsa RSA
issue rsa - -sigopt rsa_padding_mode:pss
issue leaf-plain rsa
takes leaf-plain.key rsa.pem leaf-plain.pem
grep 'cannot check a signature' n1.log >out && fail "a signature of a known algorithm was not checked" out
issue leaf-pss rsa -sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:digest
takes leaf-pss.key rsa.pem leaf-pss.pem
says n1 'cannot check a signature' 20
rejects 'no CA in root.pem has signed' leaf-pss.key root.pem leaf-pss.pem
issue leaf-224 root -sha224
takes leaf-224.key root.pem leaf-224.pem

# -- Keys --

for algorithm in ED25519 P-521 RSA ED448 RSA-PSS P-224; do
    new_key "leaf-$algorithm" "$algorithm"
    issue "leaf-$algorithm" root
done
for algorithm in ED25519 P-521 RSA; do takes "leaf-$algorithm.key" root.pem "leaf-$algorithm.pem"; done
for algorithm in ED448 RSA-PSS P-224; do
    rejects 'of a kind that is not supported' "leaf-$algorithm.key" root.pem "leaf-$algorithm.pem"
done
succeeds openssl pkey -in leaf-RSA.key -aes128 -passout pass:word -out locked.key
rejects 'has a passphrase' locked.key root.pem leaf-RSA.pem

# -- Files from Windows --

for file in leaf.key root.pem leaf.pem renewed.pem upper.pem; do
    { printf '\xEF\xBB\xBF' && sed 's/$/\r/' "$file"; } >"marked-$file"
done
takes marked-{leaf.key,root.pem,leaf.pem,renewed.pem,upper.pem}
iconv -t UTF-16 token >wide
refused 2 'is in UTF-16' "$toystore" get key --token-file wide --tls-ca root.pem

# -- TLS 1.2 --

older() { openssl s_client -connect "127.0.0.1:$1" -CAfile root.pem -verify_return_error -tls1_2 "${@:2}" </dev/null; }
prints '^value$' curl -sS -m 30 --tls-max 1.2 --cacert root.pem -u ":$(<token)" "https://127.0.0.1:$((port + 1))/v1/kv/key"
succeeds older $((port + 2))
refused 1 'alert handshake failure' older $((port + 2)) -cipher 'ALL:!AESGCM:!CHACHA20'
refused 1 'alert protocol version' older "$port"

# -- A token for database 0 --

redis() { REDISCLI_AUTH=$(<token) redis-cli --tls --cacert root.pem -p $((port + 2)) "$@"; }
prints '^key$' redis keys '*'
prints NOPERM redis -n 1 get key
prints NOPERM redis -n 1 flushdb
new_token wide --read '' --write a/
new_token first --redis-db 1 --read '' --write a/
prints '^token .* read all keys \(database 0\); write all keys \(database 0\)$' admin token list
prints '^wide .* read all keys \(all databases\); write a/…$' admin token list
prints '^first .* read all keys \(database 1\); write a/… \(database 1\)$' admin token list
refused 2 'takes no --read, --write or --redis-db' admin token create x --admin --redis-db 0
refused 2 'are not of database 0' admin token create x --redis-db 0 --key-encoding percent --read %FFdb1/

echo "nodes and clients take the certificates that OpenSSL takes, or say why not"
