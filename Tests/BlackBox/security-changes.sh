#!/usr/bin/env bash
# runs: release
# Under load, a plaintext cluster becomes secure, rotates its secret, and then gets and rotates a certificate of its
# own, and no operation fails. With KILLS=1, a random node is killed at each step: nobody is locked out or loses data.
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/secure.sh"
require_packages openssl python3 || exit 1

# The arguments of each node, beside its port and its data.
declare -a arguments=([1]='' '' '')

# rerun INDEX: starts a node with its arguments, and waits until it is ready.
rerun() {
    # shellcheck disable=SC2086
    restart "$1" ${arguments[$1]}
    says "n$1" '^ready ' 60
}

# step COMMAND…: runs a step of the operator. With KILLS, a node dies during it, and the step is repeated if it fails.
step() {
    if [[ -z ${KILLS-} ]]; then
        succeeds "$@"
        return
    fi
    "$@" >out 2>&1 &
    local running=$! victim=$((RANDOM % 3 + 1))
    sleep "0.$((RANDOM % 4))$((RANDOM % 10))"
    kill_now "${pids[victim]}"
    rerun "$victim"
    wait "$running" || eventually "$@"
}

# roll ARGUMENTS: restarts the nodes in turn. In the arguments, @ stands for the node's number.
roll() {
    local index
    for index in 1 2 3; do
        arguments[index]=${1//@/$index}
        stop_node "$index"
        rerun "$index"
        step true
        eventually admin wait --at-most 60s --node "127.0.0.1:${ports[index]}"
    done
}

# Writes with the Swift client until the file `enough` exists.
write_with_command() {
    local login
    until [[ -e enough ]]; do
        login=()
        [[ -e client/token ]] && login=(--token-file client/token --tls-ca client/ca.pem)
        "$toystore" put load "$RANDOM" --timeout 30s "${login[@]}" || [[ -n ${KILLS-} ]] || return
        sleep 0.3
    done
}

# begin_load TOLERANCE, end_load WHAT: see load.py.
begin_load() {
    local tolerance=$1
    [[ -n ${KILLS-} ]] && tolerance=outage
    rm -f enough
    : >load.log
    python3 "$root/Tests/BlackBox/security/load.py" "$tolerance" "${ports[@]}" >load.log 2>&1 &
    loads=("$!")
    write_with_command >command.log 2>&1 &
    loads+=("$!")
    started+=("${loads[@]}")
    says load ' written$' 60
}

has_gone_on() { (($(wc -l <load.log) > $1 + 1)) || grep -q Error load.log; }

end_load() {
    eventually has_gone_on "$(wc -l <load.log)"
    touch enough
    kill "${loads[0]}" 2>/dev/null
    ends "${loads[0]}" 180
    ((status == 0)) || fail "an operation has failed during $1" load.log
    ends "${loads[1]}" 60
    ((status == 0)) || fail "the command line has failed during $1" command.log
    eventually reports 3 '^n[123] '"$2"
    echo "$1: $(tail -n 1 load.log)"
}

# reports COUNT PATTERN: whether that many lines of toystore security match.
reports() { admin security >report && cat report && (($(grep -cE "$2" report) == $1)); }

# place SOURCE TARGET: replaces a file at once.
place() { cp "$1" "$2.new" && mv "$2.new" "$2"; }

publish_authorities() { "$toystore" ca --secret-file secret >ca.pem && place ca.pem client/ca.pem; }

mkdir client
start_cluster 3 0
export TOYSTORE_NODE=127.0.0.1:${ports[1]},127.0.0.1:${ports[2]},127.0.0.1:${ports[3]}

# -- From plaintext to required TLS --

begin_load failover
succeeds "$toystore" secret secret
for index in 1 2 3; do cp secret "secret$index"; done
refused 3 'does not answer with TLS' admin security require
roll '--secret-file secret@ --keep-plaintext'
# A node that joins with these options follows the cluster, and does not end its plaintext.
new_port
start late --port "$port" --engine memory --seed "127.0.0.1:${ports[1]}" --secret-file secret --keep-plaintext
says late '^ready ' 60
eventually curl -fsS "http://127.0.0.1:$((port + 1))/v1/cluster"
says late 'warning.*open despite its secret' 10
succeeds admin leave late --stop
refused 6 'only managed over TLS' "$toystore" token create early --admin
[[ -z ${KILLS-} ]] && refused 1 '127.0.0.1 uses redis at n1 in plaintext' admin security require
publish_authorities
create_token() {
    admin token revoke app
    admin token create app --read load --write load >created
}
step create_token
place created client/token
step admin security require
refuses_plaintext() { curl -s "$(url "$1" /v1/cluster)" | grep 'requires TLS'; }
for index in 1 2 3; do eventually refuses_plaintext "$index"; done
end_load "the switch to TLS" ' *in plaintext'

# -- A rotation of the secret --

begin_load none
cp secret old
succeeds "$toystore" secret secret --add
publish_authorities
step place secret secret1
eventually reports 1 'not been seen at n2, n3'
for index in 2 3; do step place secret "secret$index"; done
eventually reports 1 'all members have the new secret'
succeeds "$toystore" secret secret --drop-first
for index in 1 2 3; do step place secret "secret$index"; done
eventually reports 3 'from the secret +[0-9a-f]{16}$'
publish_authorities
refused 3 'different secrets' "$toystore" status --secret-file old
# Longer than a connection may outlive its secret.
sleep 6
end_load "the rotation of the secret" '.*from the secret'
grep 'its secret was dropped' n[123].log >out && [[ -z ${KILLS-} ]] && fail "a member's connection was ended" out

# -- A certificate of the operator's, mounted as Kubernetes does it --

succeeds openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 -subj /CN=company \
    -addext keyUsage=critical,keyCertSign -keyout company.key -out company.pem
for days in 30 90; do
    mkdir -p "mount/$days"
    succeeds openssl req -x509 -newkey rsa:2048 -nodes -days "$days" -subj "/CN=$days" -CA company.pem \
        -CAkey company.key -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1 \
        -keyout "mount/$days/tls.key" -out "mount/$days/tls.crt"
done
swap() { ln -sfn "$1" mount/next && mv -T mount/next mount/data; }
# shows NAME: whether every port of every node shows this certificate.
shows() {
    local base port
    for base in "${ports[@]}"; do
        for port in "$base" $((base + 1)) $((base + 2)); do
            openssl s_client -connect "127.0.0.1:$port" -CAfile company.pem -verify_return_error </dev/null >shown &&
                grep -E "^subject=CN ?= ?$1$" shown || return
        done
    done
}
swap 30
ln -s data/tls.crt data/tls.key mount/
cat ca.pem company.pem >both.pem && place both.pem client/ca.pem
begin_load failover
roll '--secret-file secret@ --tls-cert mount/tls.crt --tls-key mount/tls.key --tls-ca company.pem'
end_load "the change to a certificate of one's own" '.* 29 days left'
succeeds shows 30

place company.pem client/ca.pem
begin_load none
step swap 90
eventually shows 90
if [[ -z ${KILLS-} ]]; then
    mkdir mount/mixed && cp mount/30/tls.crt mount/90/tls.key mount/mixed && swap mixed
    eventually reports 3 'uses its earlier files.*is not that of'
    echo broken >secret1
    kill -HUP "${pids[1]}"
    says n1 'last good one stays in use.*line 1 of .*secret1' 20
    succeeds shows 90
fi
end_load "the rotation of the certificate" '.* 89 days left'
