#!/usr/bin/env bash
# runs: release
# A node that cannot load a library for scripts names its package, and serves all that does not need it.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
require_packages redis-tools || exit 1

# start_without FILE: starts a node that finds an empty file in place of a library.
start_without() {
    mkdir "$folder/$1" && touch "$folder/$1/$1"
    new_port
    LD_LIBRARY_PATH=$folder/$1 start "$1" --port "$port" --data-dir "$folder/$1/data"
    says "$1" '^ready ' 60
}
# replies PATTERN ARGUMENT…
replies() {
    redis-cli -p $((port + 2)) "${@:2}" >"$folder/out" 2>&1
    grep -q "$1" "$folder/out" || fail "the reply to ${*:2} does not match $1" "$folder/out"
}

start_without liblua5.1.so.0
replies 'REFUSED .*install the Debian package liblua5.1-0' eval 'return 1' 1 key
replies 'install the Debian package liblua5.1-0' script load 'return 1'
replies '^1$' hset key field value

# Fedora's family has another name for Lua.
ln -s "$(/sbin/ldconfig -p | awk '$1 == "liblua5.1.so.0" { print $NF; exit }')" "$folder/liblua5.1.so.0/liblua-5.1.so"
new_port
LD_LIBRARY_PATH=$folder/liblua5.1.so.0 start fedora --port "$port" --data-dir "$folder/fedora"
says fedora '^ready ' 60
replies '^1$' eval 'return 1' 1 key

start_without liblua5.1-cjson.so.0
replies 'install the Debian package lua-cjson' eval 'return cjson.encode(1)' 0
replies '^3$' eval "return redis.call('incrby', KEYS[1], bit.bor(1, 2))" 1 key
echo "a missing library for scripts is named, and stops nothing else"
