#!/usr/bin/env bash
# runs: release
# systemd accepts the units of a release, and rates their protections well. A node says when it serves and when it
# stops, and uses no system call that the units forbid, with TLS and a rotation of its secret. A node that waits does
# not hold up the boot.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
source "$root/tools/lib/packaging.sh"
# Installing systemd starts nothing: it runs only as the first process of a system.
require_packages systemd strace python3 curl || exit 1

add_service_files "$folder" || fail "the units cannot be made"
sed -i "s#/usr/local/share#$folder/share#; s#/usr/local/bin/toystore-node#$(realpath "$node_program")#" "$folder"/*.service
grep -qx 'StateDirectory=toystore-%i' "$folder/toystore-node@.service" || fail "instances share a data directory"
for unit in toystore-node.service toystore-node@a.service; do
    # An unknown setting is only a warning.
    systemd-analyze verify "$folder/$unit" >"$folder/unit.log" 2>&1 && ! grep -q toystore "$folder/unit.log" ||
        fail "$unit is wrong" "$folder/unit.log"
    systemd-analyze security --offline=true --threshold=16 "$folder/$unit" >"$folder/security.log" 2>&1 ||
        fail "$unit is too exposed" "$folder/security.log"
done
grep -qx 'RequiresMountsFor=.*/toystore-%i' "$folder/toystore-node@.service" || fail "instances share a disk"

# The order of a boot, which systemd works out without starting anything. It does not do that for root.
units=$folder/units
mkdir -p "$units/multi-user.target.wants" && cp "$folder/toystore-node.service" "$units" &&
    ln -s ../toystore-node.service "$units/multi-user.target.wants" && chmod -R a+rX "$folder" || exit 1
as_user=()
((EUID == 0)) && as_user=(setpriv --reuid 65534 --regid 65534 --clear-groups)
HOME=$folder SYSTEMD_UNIT_PATH=$units: "${as_user[@]}" /lib/systemd/systemd --test --system --unit multi-user.target 2>&1 |
    awk '/-> Unit / { isOurs = /toystore-node.service/ } isOurs' >"$folder/order.log"
grep -q 'WantedBy: multi-user.target' "$folder/order.log" && grep -q 'Before: shutdown.target' "$folder/order.log" ||
    fail "the unit does not start with the boot, or does not stop with it" "$folder/order.log"
grep -q 'Before: multi-user.target' "$folder/order.log" && fail "the boot waits for the node"

# The README puts the secret where the unit and supervisord's file expect it, for a group that the unit has.
read -r group path < <(sed -n 's/^ *sudo install -D -m 640 -g \([a-z]*\) secret /\1 /p' "$root/tools/lib/release/README.md")
for unit in "$folder"/*.service; do
    grep -qx "SupplementaryGroups=$group" "$unit" && grep -qx "Environment=TOYSTORE_SECRET_FILE=$path" "$unit" ||
        fail "${unit##*/} cannot read the secret of the README"
done
grep -q "^environment=.*TOYSTORE_SECRET_FILE=\"$path\"" "$folder/toystore-node.conf" || fail "supervisord's file lacks the secret"

toystore=$(dirname "$node_program")/toystore
export TOYSTORE_SECRET_FILE=$folder$path
install_secret() { install -D -m 640 "$folder/secret" "$TOYSTORE_SECRET_FILE"; }
# The unit does not restart after this status.
new_port
start unprepared --port "$port" --data-dir "$folder/data"
ends "$pid" 30
((status == 2)) && grep -qF "$path" "$folder/unprepared.log" || fail "a missing secret gives $status" "$folder/unprepared.log"
"$toystore" secret "$folder/secret" >/dev/null && install_secret || fail "a secret cannot be created"

/usr/bin/python3 -uc '
import socket, sys
manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
manager.bind(sys.argv[1])
print("listening")
while True: print(manager.recv(4096).decode())' "$folder/notify" >"$folder/manager.log" &
started+=($!)
says manager listening 30
new_port
# With -D, the node stays the child of this script.
NOTIFY_SOCKET=$folder/notify strace -D -f -o "$folder/calls.log" "$folder/share/toystore/with-atomic-port" \
    "$node_program" --port "$port" --data-dir "$folder/data" >"$folder/node.log" 2>&1 </dev/null &
pid=$!
started+=("$pid")
says manager '^READY=1$' 60
port_taken $((port + 3)) || fail "the atomic Redis port is off" "$folder/node.log"
token=$("$toystore" token create shop --write '' --node "127.0.0.1:$port") || fail "the node is not ready" "$folder/node.log"
# put: writes a key, and trusts only the CA of the first secret.
put() {
    curl -sSf -m 30 --cacert <("$toystore" ca --secret-file <(head -n 1 "$folder/secret")) --oauth2-bearer "$token" \
        -X PUT --data value "https://127.0.0.1:$((port + 1))/v1/kv/key"
}
put || fail "the node does not serve TLS" "$folder/node.log"
for step in --add --drop-first; do
    "$toystore" secret "$folder/secret" "$step" >/dev/null && install_secret || fail "the secret cannot be rotated"
done
eventually put

# A node that only an operator can move on.
first=$pid seed=127.0.0.1:$port
new_port
NOTIFY_SOCKET=$folder/notify start waiting --port "$port" --engine memory --seed "$seed" --join manual
says manager '^STATUS=.*until an operator admits it' 60
eventually awk '/^READY=1$/ { count++ } END { exit count < 2 }' "$folder/manager.log"
kill_now "$pid"

# waits_for_operator PATTERN OPTION…: fails unless a new node tells systemd why it waits, and lets its unit start.
waits_for_operator() {
    new_port
    NOTIFY_SOCKET=$folder/notify start "new$port" --port "$port" --data-dir "$folder/new$port" "${@:2}"
    says manager "^STATUS=.*$1" 60
    eventually awk "/^STATUS=.*$1/ { waits = 1 } waits && /^READY=1\$/ { starts = 1 } END { exit !starts }" "$folder/manager.log"
    kill_now "$pid"
}
waits_for_operator 'not more than half of the 6 replicas' --expect 3 --replicas 6
# With two of three members down, the third may lack acknowledged writes.
members=()
for name in lost down; do
    new_port
    start "$name" --port "$port" --data-dir "$folder/$name" --seed "$seed"
    members+=("$pid")
    says "$name" '^ready ' 120
done
kill_now "${members[@]}"
waits_for_operator 'does not take the place of lost yet' --seed "$seed" --replace lost

pid=$first
kill -TERM "$pid"
says manager '^STOPPING=1$' 30
ends "$pid" 30
says calls "^$pid +\+\+\+ exited with 0" 30

# calls GROUP: prints the system calls of one of systemd's groups.
calls() {
    local name
    for name in $(systemd-analyze syscall-filter "$1" | awk 'NR > 1 && $1 != "#" { print $1 }'); do
        if [[ $name == @* ]]; then calls "$name"; else echo "$name"; fi
    done
}
allowed=$(calls @system-service | grep -vxFf <(calls @privileged))
forbidden=$(sed -nE 's/^[0-9]+ +([a-z0-9_]+)\(.*/\1/p' "$folder/calls.log" | sort -u | grep -vxF "$allowed")
[[ -z $forbidden ]] || fail "the units forbid system calls that a node uses: $forbidden"
echo "the units are valid, with an exposure of $(grep -oE '[0-9.]+ (OK|SAFE)' "$folder/security.log"), and a node notifies systemd"
