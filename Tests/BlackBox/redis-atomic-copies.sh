#!/usr/bin/env bash
# runs: ci
# Backups and exports have each database of the atomic Redis port as it was at one instant. Restores and imports change
# all of it or nothing, and only if they may. Tokens reach only the databases that they name.
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/secure.sh"
venv=$root/.build/venv-redis
require_packages python3-venv && require_python_package "$venv" redis 'redis>=5' || exit 1
client=("$venv/bin/python" "$root/Tests/BlackBox/redis-clients/copies.py")
with_atomic_port=1

new_port
other_port=$port
start other --port "$port" --data-dir other --partitions 16
succeeds "$toystore" secret secret
admin ca >ca.pem || fail "there is no CA"
TOYSTORE_SECRET_FILE=secret start_cluster 2 0
says other '^ready ' 60
other() { "$toystore" "$@" --node "127.0.0.1:$other_port"; }
ask() { resp $((other_port + 3)) "$@"; }
as() { "$toystore" "${@:2}" --token-file "$1" --tls-ca ca.pem; }
# has DATABASE FILE: fails unless a database of the other cluster has what the file shows.
has() {
    succeeds "${client[@]}" show "redis://127.0.0.1:$((other_port + 3))/$1?protocol=2"
    cmp out "$2" || fail "database $1 differs from $2"
}

new_token root --admin
new_token old --read '' --write ''
new_token one --atomic-db 1 --atomic-db 5
new_token reader --atomic-db 1 --read ''
refused 2 'any key of its database' admin token create x --atomic-db 1 --read jobs
refused 2 '0 to 15' admin token create x --atomic-db 16
prints 'reader .* read all keys \(atomic database 1\)$' admin token list
address="127.0.0.1:$((ports[2] + 3))?ssl_ca_certs=ca.pem&protocol=2"
succeeds "${client[@]}" grants "rediss://$address"
prints '^k$' as reader keys --atomic-db 1
prints '^pages +all can be read' as reader explain --atomic-db 1
prints '^database 1 ' as reader databases
refused 6 'may not read database' as old databases
succeeds as reader export --atomic-db 1 small
succeeds as one import --atomic-db 5 small
refused 6 'may not write database 1' as reader import --atomic-db 1 --replace small
refused 6 'may not read database 1' as old keys --atomic-db 1
refused 6 'may not read database 2' as one export --atomic-db 2 -
refused 6 'may not read' as one get k

address="rediss://:$(<root)@$address"
succeeds "${client[@]}" fill "$address" 180
succeeds "${client[@]}" show "$address"
mv out original
[[ $(admin keys --atomic-db 0 --prefix key: | sort -u | wc -l) == 540 ]] || fail "the listing is incomplete"
succeeds admin export --atomic-db 0 all
prints 'atomic database 0 has 553 keys' admin backup backup
"${client[@]}" churn "$address&db=3" &
started+=($!)
eventually test -f churning
succeeds admin backup backup
succeeds admin export --atomic-db 3 moving
kill_now $!
files=(backup/segments/atomic-db-0-*)
((${#files[@]} == 1)) || fail "the file of the earlier backup is left"

# Exports into pipes that nobody reads keep their pins. They leave room for an administrator.
new_token slow --atomic-db 0 --read ''
for pipe in first second; do
    mkfifo "$pipe"
    "$toystore" export --atomic-db 0 - --token-file slow --tls-ca ca.pem >"$pipe" &
    started+=($!)
    exec {unread}<"$pipe"
    read -r -u "$unread" || fail "the $pipe export has not begun"
done
prints 'too many backups, exports' as slow export --atomic-db 0 third
succeeds as root export --atomic-db 0 fourth
kill_now "${started[@]: -2}"

succeeds other restore backup
has 0 original
succeeds other restore backup --atomic-db 0 --as 12
has 12 original
succeeds other import --atomic-db 6 all
has 6 original
succeeds other import --atomic-db 7 moving
for database in 3 7; do prints '^\+OK ([0-9]+) \1$' ask "SELECT $database" 'LINDEX ends 0' 'LINDEX ends -1'; done

refused 1 'database 0 was left alone, because deleted keys could return' admin restore backup
succeeds ask 'SELECT 1' 'SET new 1' 'SELECT 2' FLUSHDB
refused 2 'because it has keys' other restore backup --atomic-db 1
refused 2 'has keys' other import --atomic-db 1 small
# A cluster that has reaped refuses the whole restore.
prints 'database 2 was left alone, because it was filled and emptied|has reaped tombstones' other restore backup
prints 'database 2 was restored' other restore backup --revive
replace() { other import --atomic-db 1 --replace -; }
refused 1 'does not have the lines' replace < <(head -n 3 all)
refused 2 'line 1 .* not a complete JSON' replace <<<'{"key":'
refused 2 'occurs twice' replace < <(cat small small)
refused 2 'must be a pair.*line 1' replace <<<'{"key":"h","type":"hash","items":["f"]}'
refused 2 'must follow its consumer' replace <<<'{"key":"s","type":"stream","items":[["pending","g","c","1","1","1"]]}'
refused 2 'with --atomic-db' other import small
prints '^\+OK 3 1$' ask 'SELECT 1' 'MGET k new'
succeeds other restore backup --atomic-db 1 --replace
prints '^\+OK 3 \$-1$' ask 'SELECT 1' 'MGET k new'
succeeds replace <<<'{"key":"k","type":"list","expiresMilliseconds":1,"items":["a"]}'
prints '^\+OK :0 notify-keyspace-events AKE$' ask 'SELECT 1' 'EXISTS k' 'CONFIG GET notify-keyspace-events'
# Keys from elsewhere do not complete a recovery.
succeeds replace <small
refused 1 '^toystore: atomic database 1 was left alone' other restore backup --revive
# A key that is written during an import stays. The blank line exceeds the pipe, so the import has begun by its end.
refused 2 'has keys' other import --atomic-db 11 - \
    < <(cat small && printf '%300000s\n' '' && ask 'SELECT 11' 'SET new 1' >reply)
prints '^\+OK new$' ask 'SELECT 11' 'KEYS *'

succeeds "$toystore" backup backup --verify
printf damage | dd of="${files[0]}" bs=1 seek=100 conv=notrunc status=none
refused 1 'atomic-db-0.*checksum' "$toystore" backup backup --verify
refused 1 'nothing was restored' other restore backup --revive
refused 1 'damaged' other restore backup --atomic-db 0 --replace

succeeds tar xf "$root/Tests/EarlierReleases/atomic-databases.tar.gz"
succeeds other restore earlier/backup --atomic-db 9
has 9 earlier/shown
succeeds other import --atomic-db 10 earlier/export.jsonl
has 10 earlier/shown
succeeds tar xf "$root/Tests/EarlierReleases/atomic-data-directory.tar.gz"
new_port
other_port=$port
start rows --port "$port" --data-dir rows
says rows '^ready ' 60
has 9 earlier/shown
echo "atomic databases are backed up, restored, exported, imported and guarded"
