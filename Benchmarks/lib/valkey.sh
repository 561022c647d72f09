# Valkey, which syncs each write. Sourced after cluster.sh, not run; its functions are called in `$folder`.
# shellcheck disable=SC2154,SC2034 # cluster.sh has the variables, and the caller reads `replicated`.
if [[ -z ${VALKEY-} ]]; then
    VALKEY=$root/.build/valkey/bin/valkey-server
    if [[ ! -x $VALKEY ]] && ! micromamba create -qy -p "$root/.build/valkey" -c conda-forge valkey-server >&2; then
        echo "Valkey cannot be installed with micromamba, so Debian's Redis takes its place" >&2
        unpack_package redis-tools "$root/.build/redis" && require_packages redis-tools || exit
        # The program is the server if it has this name.
        VALKEY=$folder/redis-server
        ln -s "$root/.build/redis/usr/bin/redis-check-rdb" "$VALKEY"
    fi
fi

# ask_valkey NODE COMMAND: prints the first line of the reply.
ask_valkey() { (exec 3<>"/dev/tcp/127.0.0.1/${ports[$1]}" && echo "$2" >&3 && head -n 1 <&3) 2>/dev/null; }

# Valkey has the numbers 7 to 9, of which the first is the primary.
start_valkey() {
    local index replica=()
    for ((index = 7; index < 7 + $1; index++)); do
        mkdir -p "nodes/n$index"
        "$VALKEY" --port "${ports[index]}" --bind 127.0.0.1 --dir "nodes/n$index" --save '' --appendonly yes \
            --appendfsync always --repl-diskless-sync-delay 0 "${replica[@]}" >"n$index.log" 2>&1 </dev/null &
        pids[index]=$!
        started+=("$!")
        replica=(--replicaof 127.0.0.1 "${ports[7]}")
    done
    until [[ $(ask_valkey 7 "WAIT $(($1 - 1)) 100") == ":$(($1 - 1))"* ]]; do keep_waiting 0.1; done
    replicated=redis
    (($1 == 1)) && return
    replicated=waitaof
    [[ $(ask_valkey 7 'WAITAOF 0 0 1') == -* ]] || return 0
    echo "this server lacks WAITAOF, so its writes do not wait for a replica" >&2
    replicated=redis
}
