#!/usr/bin/env bash
# runs: release
# The commands in the settings of the Debian package close its node.
# The launcher for other supervisors reads those settings as systemd does.
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/secure.sh"
require_packages curl redis-tools || exit 1
with_settings=$root/tools/lib/debian/with-settings

for end in '\n' '\r\n' '\r'; do
    # shellcheck disable=SC2016
    printf "%s$end" $'\xEF\xBB\xBFA=a' '# comment' '; comment' '' B=first ' B = b, $c ' 'C=" d"' "D='\\'" E= >variables
    "$with_settings" variables printenv A B C D E | paste -sd : >values
    [[ $(<values) == "a:b, \$c: d:\\:" ]] || fail "lines that end with $end are misread" values
done
refused 2 'line 2 of' "$with_settings" <(printf 'A=a\r\nB="b\r\n') true
refused 2 'line 1 of' "$with_settings" <(echo 'A=a # comment') true
refused 2 absent "$with_settings" absent true

new_port
export TOYSTORE_NODE=127.0.0.1:$port
sed "s#/etc/\|/var/lib/#$folder/#g; s/chgrp toystore/chgrp $(id -g)/; s/^#\(TOYSTORE_PORT=\).*/\1$port/" \
    "$root/tools/lib/debian/toystore-node.env" >toystore-node.env
PATH=$(dirname "$toystore"):$PATH
launch() { exec "$with_settings" toystore-node.env "$root/tools/lib/release/with-atomic-port" toystore-node "$@"; }
systemctl() {
    [[ $1 == restart ]] && kill "$pid" && ends "$pid" 20
    node_program=launch start node
    says node '^ready ' 60
}

systemctl start
says node "^ready .* members=1 atomic=127.0.0.1:$((port + 3)) sentinel=127.0.0.1:$((port + 4))\$" 0
# That node now has the port.
(launch --print-config) 2>&1 | grep -c 'Sentinel port stays off\|redis-sentinel-port: none' | grep -qx 2 ||
    fail "the launcher takes a Sentinel port that is in use"
succeeds toystore put greeting hello
mapfile -t commands < <(sed -n 's/^#   //p' toystore-node.env)
refused 2 'with --insecure' "$with_settings" toystore-node.env toystore-node --host 192.0.2.1
for command in "${commands[@]}"; do succeeds eval "$command"; done
cp toystore/secret secret
prints tls-required curl -s "http://127.0.0.1:$((port + 1))/v1/kv/greeting"
prints 'requires TLS' redis-cli -p $((port + 3)) lrange jobs 0 -1
prints '^hello$' admin get greeting
eventually admin status --check
prints '^TLS is required' admin security
echo "the package's settings close its node, and are read with any line ends"
