#!/usr/bin/env bash
# runs: release
# With a token that has no grant, every command of toystore that needs one ends with 6. Python's handler of Basic
# authentication logs in after the node's challenge.
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/secure.sh"
require_packages python3 || exit 1

succeeds "$toystore" secret secret
admin ca >ca.pem || fail "there is no CA"
TOYSTORE_SECRET_FILE=secret start_cluster 1 0
new_token nothing
new_token reader --read k
succeeds admin put k 1
succeeds admin export keys.jsonl
succeeds admin backup backup
succeeds admin plan --weight n1=200 --json
plan=$(sed -n 's/.*"plan" *: *"\([^"]*\)".*/\1/p' out)

commands=(
    'get k' 'put k v' 'put k v --if-absent' 'put k v --atomic' 'delete k' 'delete --prefix k --yes' 'increment k' keys
    'keys --sorted' 'watch k' 'watch --prefix k' 'watch --prefix k --existing' 'export -' 'import keys.jsonl' 'locate k'
    'explain k' 'plan --leave n1' 'leave n1' 'leave n1 --stop' 'leave n1 --cancel' 'remove n1'
    'replace n1 n1' 'weight n1 200' 'zone n1 a' repair 'repair --now' verify reap 'reap --now' quarantine
    'backup other' 'restore backup' 'restore backup --no-revive' 'restore backup --as-writes k' 'token create more'
    'token list' 'token revoke reader' security 'security require'
)
for command in "${commands[@]}"; do
    read -ra words <<<"$command"
    refused 6 'nothing' timeout 60 "$toystore" "${words[@]}" --token-file nothing --tls-ca ca.pem
done
# A plan can begin with a dash.
refused 6 'nothing' timeout 60 "$toystore" commit --token-file nothing --tls-ca ca.pem -- "$plan"

prints '^1$' python3 -c 'import ssl, sys, urllib.request as request
passwords = request.HTTPPasswordMgrWithDefaultRealm()
passwords.add_password(None, sys.argv[1], "any", open("reader").read().strip())
tls = request.HTTPSHandler(context=ssl.create_default_context(cafile="ca.pem"))
print(request.build_opener(tls, request.HTTPBasicAuthHandler(passwords)).open(sys.argv[1]).read().decode())' \
    "https://127.0.0.1:$((ports[1] + 1))/v1/kv/k"
echo "${#commands[@]} commands are denied with 6, and Basic works after its challenge"
