#!/usr/bin/env bash
# runs: release
# A name server that does not answer for some seeds holds up neither a join nor a stop. A node advertises the address of
# its name on which it listens, and warns if that name moves.
# shellcheck source=tools/lib/install.sh
source "$(dirname "${BASH_SOURCE[0]}")/../../tools/lib/install.sh"
require_packages python3 || exit 1
# shellcheck source=Tests/BlackBox/lib/namespace.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/namespace.sh"
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"

# The names in the hosts file resolve at once, and all others fail after minutes.
names() { printf '%s\n' '127.0.0.1 localhost good.test' '::1 own.test' "$1 own.test" >"$folder/hosts"; }
names 127.0.0.9
printf 'nameserver 127.0.0.53\noptions timeout:30 attempts:5\n' >"$folder/resolv.conf"
for file in hosts resolv.conf; do mount --bind "$folder/$file" "/etc/$file" || fail "names cannot be changed here"; done
: >"$folder/server.log"
python3 -uc '
import socket
server = socket.socket(type=socket.SOCK_DGRAM)
server.bind(("127.0.0.53", 53))
print("listening")
while True: print(server.recv(512))' >>"$folder/server.log" &
started+=($!)
says server listening 30

stops() {
    kill -TERM "$pid"
    ends "$pid" 20
    ((status == 0)) || fail "$1 has ended with $status on SIGTERM" "$folder/$1.log"
}

start n1 --port 7400 --engine memory --partitions 16 --host 0.0.0.0 --insecure --advertise own.test
says n1 '^ready .*rpc=127.0.0.9:7400' 60
names 127.0.0.10

start n2 --port 7410 --engine memory --seed slow1.test --seed slow2.test --seed slow3.test --seed good.test
says n2 '^ready .*members=2' 60
stops n2
echo "a node joins and stops although the names of three seeds are slow"

start n3 --port 7420 --engine memory --host slow-host.test
says server slow-host 30
stops n3

says n1 'warning .*advertises 127.0.0.9, but its name "own.test" now resolves to .*127.0.0.10' 60
echo "a node warns if the name that it advertises has moved"
