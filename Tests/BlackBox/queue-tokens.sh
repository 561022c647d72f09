#!/usr/bin/env bash
# runs: ci
# At the atomic Redis port, a token reaches only the channels of its --channel or of its databases, and a revoked worker
# takes no job. The Sentinel port needs TLS and a token too.
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/secure.sh"
venv=$root/.build/venv-redis
require_packages python3-venv && require_python_package "$venv" redis 'redis>=5' || exit 1

# The file `access` of format 3, with the token `stored`, which has the grants of `mail`.
succeeds tar xf "$root/Tests/EarlierReleases/channel-grants.tar.gz"
succeeds "$toystore" secret secret
admin ca >ca.pem || fail "there is no CA"
new_port
with_atomic_port=1 with_sentinel_port=1 start node --port "$port" --data-dir data --secret-file secret --timeout 30s
says node '^ready ' 60
export TOYSTORE_NODE=127.0.0.1:$port
first=$port
new_port
with_atomic_port=1 start second --port "$port" --data-dir second --secret-file secret --timeout 30s --seed "$TOYSTORE_NODE"
says second '^ready ' 60
second=$port port=$first

new_token mail --atomic-db 3 --channel mail: --channel news
new_token all --atomic-db 2 --channel ''
new_token one --atomic-db 1
new_token two --atomic-db 2
new_token reader --atomic-db 2 --read ''
new_token worker --atomic-db 2
prints '^mail .*; channels mail:… news…$' admin token list
refused 2 'needs --atomic-db' admin token create x --read '' --channel mail:
succeeds "$venv/bin/python" "$root/Tests/BlackBox/security/sentinel.py" $((port + 4))
succeeds "$venv/bin/python" "$root/Tests/BlackBox/security/queues.py" $((port + 3)) "$toystore" $((second + 3))
says node 'audit: operation denied.*token:mail channel=result' 5
sees_usage() { curl -sf --cacert ca.pem --oauth2-bearer "$(<all)" "https://127.0.0.1:$((port + 1))/v1/cluster" | grep '"database"'; }
eventually sees_usage
echo "tokens keep to their channels, and a revoked one takes no job"
