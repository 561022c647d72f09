#!/usr/bin/env bash
# runs: release
# Each key, value and expiry of Debian's Redis arrives at both ports, and goes back with DUMP. What cannot arrive is
# named, and a damaged file changes nothing.
# shellcheck source=Tests/BlackBox/lib/moving.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/moving.sh"

start_redis back --sanitize-dump-payload yes --rename-command PSYNC ''
back=$port
start_redis source --databases 20 --repl-diskless-sync no
source=$port
start_target 1
file_arrives "$source"
prints '^imported 0 keys; 29 already there; 6 left out$' "$toystore" import dump.rdb
refused 2 'database 0 has keys' "$toystore" import dump.rdb --atomic-port

succeeds "${client[@]}" restore "$shared" "$back"
equal "$source" "$back" stream
succeeds "${client[@]}" restore "$atomic" "$back"
equal "$source" "$back"
for target in "$shared" "$atomic"; do prints OK resp "$target" FLUSHALL; done

head -c 5000 dump.rdb >cut.rdb
refused 1 'is cut: at offset 5000' "$toystore" import cut.rdb
LC_ALL=C sed s/visitors/visitorz/ dump.rdb >damaged.rdb
refused 1 'is damaged: at offset [0-9]+, the checksum' "$toystore" import damaged.rdb
refused 1 'more data follows' "$toystore" import - < <(cat dump.rdb dump.rdb)
# KeyDB saves the expiry of each member after its key.
expiry='\xfa\x13keydb-subexpire-key\x01%s\xfa\x14keydb-subexpire-when\x0d4102444800000'
# shellcheck disable=SC2059
printf "REDIS0009\xfe\x03\x04\x04user\x02\x01x\x011\x01y\x012$expiry$expiry\x00\x01k\x01v\xff\0\0\0\0\0\0\0\0" x y >keydb.rdb
refused 1 'expiry of fields in “user” of database 3' "$toystore" import keydb.rdb
grep -q '^imported 2 keys; 1 left out$' out || fail "the expiry is not counted once" out
refused 1 '^imported 2 keys; 1 left out$' "$toystore" import keydb.rdb --atomic-port
for target in "$shared" "$atomic"; do prints OK resp "$target" FLUSHALL; done
mkdir logged
start_redis logged --dir logged --appendonly yes --repl-diskless-sync no
prints OK resp "$port" 'SET late 1'
for part in logged/appendonlydir{,/*}; do refused 1 'append-only.*start Redis' "$toystore" import "$part"; done

echo BZh >dump.rdb.bz2
refused 2 'import - --atomic-port --redis-db.15' "$toystore" import dump.rdb.bz2 --atomic-port --redis-db 15
gzip -k dump.rdb
refused 2 'keys in 0, 15.*--redis-db 0' "$toystore" import dump.rdb.gz --atomic-db 7
refused 0 '^imported 1 key$' "$toystore" import dump.rdb.gz --atomic-db 7 --redis-db 15
refused 2 'database 7 has keys' "$toystore" import "redis://127.0.0.1:$port" --atomic-db 7
succeeds "$toystore" export --atomic-db 7 seven
refused 2 'without --atomic-port, and with --atomic-db 7' "$toystore" import seven --atomic-port
prints '^:0 .OK database' resp "$atomic" DBSIZE 'SELECT 7' 'GET last' FLUSHDB
prints '^:0$' resp "$shared" DBSIZE

for target in "$shared" "$atomic"; do
    move="MIGRATE 127.0.0.1 $target \"\" 0 60000 COPY KEYS list:short hash:small"
    prints '^\+OK .*BUSYKEY' resp "$source" "$move" "$move"
    prints '^1 -2 :5 :725811[0-9]{7}$' resp "$target" 'LRANGE list:short 0 -1' 'HLEN hash:small' 'PEXPIRETIME hash:small'
done
succeeds "${client[@]}" restore "$source" "$atomic"
equal "$source" "$atomic"

prints OK resp "$atomic" FLUSHALL
prints OK resp "$back" 'ACL SETUSER default -info -select'
refused 3 '/0 at the end of the URL' "$toystore" import "redis://127.0.0.1:$back"
prints OK resp "$back" 'ACL SETUSER default +select'
refused 0 'reading key by key' "$toystore" import "redis://127.0.0.1:$back" --atomic-port
equal "$source" "$atomic"
refused 3 'refused a command.*PSYNC' "$toystore" import "redis://127.0.0.1:$back" --follow

# The list fails after its first elements have been sent.
succeeds resp "$source" 'COPY list:many large:list DB 1' FLUSHDB 'SELECT 1' 'SETRANGE large:string 1100000 x' 'SET k v' \
    "EVAL \"redis.call('rpush', 'large:list', string.rep('x', 1100000))\" 0" 'SELECT 17' 'SET far 1' \
    "FUNCTION LOAD \"#!lua name=tools\\nredis.register_function('f', function() end)\"" 'CONFIG SET requirepass se/cret'
refused 6 'NOAUTH' "$toystore" import "redis://127.0.0.1:$source"
refused 6 'WRONGPASS' "$toystore" import "redis://:hidden@127.0.0.1:$source"
grep hidden out && fail "the password is printed"
refused 2 'Percent-encode' "$toystore" import "redis://:se/cret@127.0.0.1:$source"
grep cret out && fail "the password is printed"
for target in "$shared" "$atomic"; do prints OK resp "$target" FLUSHALL; done
url=redis://:se%2Fcret@127.0.0.1:$source
refused 1 'imported 2 keys; 4 left out' "$toystore" import "$url" --atomic-port
equal "$url" "$atomic" large
REDISCLI_AUTH=se/cret refused 1 '"name" : "large:list"' "$toystore" import "redis://127.0.0.1:$source/1" --json
equal "$url" "$shared" large last
succeeds redis-cli -p "$back" SHUTDOWN NOSAVE
refused 3 '[0-9]: Connection refused\. Check' "$toystore" import "redis://127.0.0.1:$back"
echo "the keys of Redis are imported, restored and dumped"
