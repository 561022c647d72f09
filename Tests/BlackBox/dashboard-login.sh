#!/usr/bin/env bash
# runs: release
# Chromium verifies the certificate of a node with a secret, and logs in to its dashboard with tokens. A revocation ends
# the login, and a page of another origin cannot use it. Arguments select the checks whose names contain one of them.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"

# Not the environment of dashboard.sh, which may be installing its own at the same time.
venv=$root/.build/venv-dashboard-login
require_packages chromium-headless-shell libnss3-tools python3-venv || exit 1
require_python_package "$venv" playwright 'playwright>=1.45,<2' || exit 1

toystore=$(dirname "$node_program")/toystore
export TOYSTORE_SECRET_FILE=$folder/secret
{ "$toystore" secret "$TOYSTORE_SECRET_FILE" && "$toystore" ca >"$folder/ca.pem"; } >"$folder/out" 2>&1 ||
    fail "a secret cannot be created" "$folder/out"

# Chromium takes a user's own authorities from this database in the home folder.
database=$folder/home/.pki/nssdb
{
    mkdir -p "$database" && certutil -d "sql:$database" -N --empty-password &&
        certutil -d "sql:$database" -A -n toystore -t C,, -i "$folder/ca.pem"
} >"$folder/out" 2>&1 || fail "the CA cannot be imported" "$folder/out"

new_port
foreign_port=$port
new_port
with_atomic_port=1
start n1 --port "$port" --data-dir "$folder/n1" --partitions 64 --allow-origin "http://localhost:$foreign_port"
says n1 '^ready ' 60

TOYSTORE_NODE=127.0.0.1:$port "$venv/bin/python" -B "$root/Tests/BlackBox/dashboard/login.py" \
    "$toystore" "$((port + 1))" "$foreign_port" "$folder" "$@" || fail "a check has failed" "$folder/n1.log"
