#!/usr/bin/env bash
# runs: release
# An import that follows keeps the order of commands and their databases, catches up before it ends, and neither
# discards other keys nor leaves old values.
# shellcheck source=Tests/BlackBox/lib/moving.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/moving.sh"

start_redis source --repl-diskless-sync-delay 0 --enable-debug-command local
source=$port url=redis://127.0.0.1:$port
start_target 1

# A replica names the selected database only in its snapshot. It also saves a key that its master has yet to expire.
start_redis replica --replicaof 127.0.0.1 "$source" --repl-diskless-sync-delay 0
says replica 'Finished with success' 60
prints ':1$' resp "$source" 'DEBUG SET-ACTIVE-EXPIRE 0' 'SELECT 2' 'SET brief 1 PX 1' 'WAIT 1 60000'
follow chain "redis://127.0.0.1:$port" --atomic-port
prints '^\+OK :1 -READONLY' resp "$atomic" 'SELECT 2' 'EXISTS brief' 'DEL brief'
prints ':1$' resp "$source" 'SELECT 2' 'INCR n' 'WAIT 1 60000'
stops chain "$pid" 0
equal "$source" "$atomic"
prints OK resp "$port" 'REPLICAOF NO ONE'

# The signal finds several batches waiting.
follow behind "$url" --atomic-port --replace
kill -STOP "$pid"
prints OK resp "$source" MULTI 'SET early 1' FLUSHALL EXEC
succeeds redis-cli -p "$source" -r 1600 incr n
kill "$pid" && kill -CONT "$pid"
ends "$pid" 60
[[ ${status-} == 0 ]] || fail "the import has not caught up" behind.log
equal "$source" "$atomic"

prints OK resp "$atomic" 'SELECT 5' 'SET other 1'
follow late "$url" --atomic-port --replace
says late 'database 5 keeps its keys' 0
succeeds resp "$source" 'SELECT 5' FLUSHDB
says late 'has begun to use database 5' 60
prints ':1$' resp "$atomic" 'SELECT 5' DBSIZE
succeeds "$toystore" import "$url/5" --atomic-port --replace
equal "$source" "$atomic"

succeeds resp "$source" 'MSET large old again old'
follow shared "$url"
prints ':1$' resp "$source" 'COPY n copy DB 4' 'SETRANGE large 1100000 x' 'SETRANGE again 1100000 x' 'WAIT 1 60000'
prints ':1$' resp "$source" 'SET again new' 'WAIT 1 60000'
equal "$source" "$shared" large
succeeds resp "$source" 'SWAPDB 0 1'
says shared 'has run SWAPDB' 60

# Under another number, a database takes only its own commands, and changes no other.
start_redis second --databases 20 --repl-diskless-sync no --dbfilename second.rdb
url=redis://127.0.0.1:$port
succeeds resp "$atomic" FLUSHALL 'SET first 1'
succeeds resp "$port" 'SELECT 17' 'SET old 1'
follow renumbered "$url/17" --atomic-db 7
prints '^follows +a Redis' "$toystore" explain --atomic-db 7
succeeds resp "$port" FLUSHALL 'SET far 1' 'SELECT 17' 'SET a 1' 'COPY a b DB 17' 'COPY a c DB 7' 'MOVE a 7'
stops renumbered "$pid" 0
prints '"followsRedis" : false' "$toystore" explain --atomic-db 7 --json
prints '^first .OK b$' resp "$atomic" 'KEYS *' 'SELECT 7' 'KEYS *'
succeeds resp "$port" FLUSHALL 'SELECT 3' 'SET a 1'
follow unnamed "$url" --atomic-db 8
succeeds resp "$port" 'SET far 1' 'SELECT 3' 'COPY a c DB 8'
stops unnamed "$pid" 1
for text in 'takes only database 3' '2 left out'; do says unnamed "$text" 0; done
prints '^.OK a$' resp "$atomic" 'SELECT 8' 'KEYS *'

# The server cannot save a snapshot.
rm second.rdb && mkdir second.rdb
prints OK resp "$port" 'CONFIG SET save "9000 1"'
refused 0 'reading key by key' "$toystore" import "$url/0" --atomic-db 9
prints '^.OK far$' resp "$atomic" 'SELECT 9' 'KEYS *'

for slip in "x redis://:hidden@127.0.0.1:$source" "redis:/:hidden@127.0.0.1:$source" "reddis://:hidden@127.0.0.1"; do
    read -ra words <<<"$slip"
    refused 2 . "$toystore" import "${words[@]}"
    grep hidden out && fail "the password is printed"
done
mkdir saved: && succeeds "$toystore" export saved:/keys --prefix ''
succeeds "$toystore" import saved://keys
echo "an import follows the rare cases too"
