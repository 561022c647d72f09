#!/usr/bin/env bash
# runs: release
# Prometheus scrapes a node with a secret as the guide configures it, also after a rotation, and not without the token.
# It raises the alerts for a certificate that is about to expire, and for a file that cannot be reloaded.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
require_packages curl jq openssl || exit 1
# Not the folder of metrics.sh, which may be unpacking its own at the same time.
package=$root/.build/packages/prometheus
unpack_package prometheus "$package" || exit 1

toystore=$(realpath "$(dirname "$node_program")/toystore")
node_program=$(realpath "$node_program")
guide=$root/Modules/Guides/Metrics.md
cd "$folder" || exit 1
succeeds() { "$@" >out 2>&1 || fail "this fails: $*" out; }

succeeds "$toystore" secret secret
new_port
start n1 --port "$port" --data-dir n1 --partitions 64 --secret-file secret
says n1 '^ready ' 60
export TOYSTORE_NODE=127.0.0.1:$port
target=127.0.0.1:$((port + 1))

# A second cluster, with a certificate of the operator that has one day left.
succeeds "$toystore" secret own-secret
succeeds openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj /CN=own \
    -addext subjectAltName=IP:127.0.0.1 -keyout own.key -out own.pem
cp own.pem own-ca.pem
new_port
start own --port "$port" --data-dir own --partitions 64 --secret-file own-secret --tls-cert own.pem --tls-key own.key
says own '^ready ' 60
"$toystore" token create prometheus --secret-file own-secret --node "127.0.0.1:$port" >own-token ||
    fail "a token cannot be created" own.log

# block TYPE: prints the block of this type in the guide's section.
block() { sed -n "/^### With TLS/,/^## /p" "$guide" | sed -n "/^...$1\$/,/^...\$/p" | sed '1d; $d'; }
PATH=${toystore%/*}:$PATH succeeds bash -ec "$(block sh)"
cat >prometheus.yml <<END
global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: ["$root/tools/monitoring/prometheus-alerts.yml"]
$(block yaml | sed "s/targets: .*/targets: [\"$target\"]/")
  - job_name: stranger
    scheme: https
    tls_config: {ca_file: toystore-ca.pem}
    static_configs: [{targets: ["$target"]}]
  - job_name: own
    scheme: https
    tls_config: {ca_file: own-ca.pem}
    authorization: {credentials_file: own-token}
    static_configs: [{targets: ["127.0.0.1:$((port + 1))"]}]
END
new_port
"$package/usr/bin/prometheus" --config.file prometheus.yml --storage.tsdb.path series \
    --web.listen-address "127.0.0.1:$port" >prometheus.log 2>&1 &
started+=($!)

# ask PATH CONDITION [ARGUMENT…]: checks an answer of Prometheus with jq.
ask() { curl -sSfG -m 10 "${@:3}" "http://127.0.0.1:$port/api/v1/$1" | tee /dev/stderr | jq -en "input.data | $2"; }
holds() { ask query '.result != []' --data-urlencode "query=$1"; }

eventually holds 'toystore_tls_required{job="toystore"} == 1'
eventually ask targets 'any(.activeTargets[]; .labels.job == "stranger" and (.lastError | contains("401")))'
eventually holds 'ALERTS{job="own", alertname="ToystoreCertificateExpires", alertstate="firing"}'
echo broken >own.pem
eventually holds 'ALERTS{job="own", alertname="ToystoreCredentialFileIsUnusable"}'
eventually holds 'absent(ALERTS{job="toystore", alertname=~"Toystore(Certificate|Credential).*"})'

succeeds "$toystore" secret secret --add
eventually holds 'toystore_secrets{job="toystore"} == 2'
"$toystore" ca --secret-file secret >toystore-ca.pem
succeeds "$toystore" secret secret --drop-first
# A connection that is open would hide a CA that Prometheus has not read again.
kill_now "${started[0]}"
eventually holds 'up{job="toystore"} == 0'
start n1 --port "${TOYSTORE_NODE#*:}" --data-dir n1 --secret-file secret
eventually holds 'toystore_secrets{job="toystore"} == 1'
echo "Prometheus scrapes with the CA and a token, follows a rotation, and raises the alerts for certificates"
