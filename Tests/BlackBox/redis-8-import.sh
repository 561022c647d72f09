#!/usr/bin/env bash
# runs: release
# The files, the scan and the commands of Redis 8.6 and 8.8 arrive. micromamba installs both from conda-forge.
# shellcheck source=Tests/BlackBox/lib/moving.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/moving.sh"

start_target 1
for release in 8.6 8.8; do
    program=$root/.build/redis-$release/bin/redis-server
    [[ -x $program ]] || micromamba create -qy -p "${program%/bin/*}" -c conda-forge "redis-server=$release" ||
        fail "Redis $release cannot be installed with micromamba"
    redis_server=$program start_redis "$release" --repl-diskless-sync-delay 0
    source=$port
    for target in "$shared" "$atomic"; do prints OK resp "$target" FLUSHALL; done
    prints '^[0-9]+-0$' resp "$source" 'XADD stream:once IDMP producer message * f v'
    file_arrives "$source"
    rm dump.rdb
    prints OK resp "$source" 'ACL SETUSER hosted on >word ~* +@all -@dangerous'
    prints OK resp "$atomic" FLUSHALL
    refused 0 'reading key by key' "$toystore" import "redis://hosted:word@127.0.0.1:$source" --atomic-port
    equal "$source" "$atomic"
    commands_arrive "$source" "$program"
done

prints ':1 :4 :4 .OK$' resp "$source" FLUSHALL 'XADD jobs 1-1 f v' 'XGROUP CREATE jobs g 0' \
    'XREADGROUP GROUP g ada STREAMS jobs >' 'XNACK jobs g FATAL IDS 1 1-1' 'ARSET array 9 x 5 1.5 a-longer-string' \
    'ARINSERT array a b c d e' SAVE
refused 1 '“array” of database 0: it has the type array' "$toystore" import dump.rdb --atomic-port --replace
prints '^0-0 1-1 f v$' resp "$atomic" 'XAUTOCLAIM jobs g bob 3600000 0'
echo "the keys and the commands of Redis 8 are imported"
