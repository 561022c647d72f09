# Nodes behind proxy.py. Clients reach node N without a delay at 127.0.1.N. Sourced after nodes.sh, not run.
# shellcheck disable=SC2154
require_packages python3 || exit 1

# start_proxy COUNT OPTION…: starts the process `proxy` for so many nodes at `ports`.
start_proxy() {
    : >"$folder/proxy.log"
    python3 -B "$root/Tests/BlackBox/lib/proxy.py" "${ports[@]:1:$1}" "${@:2}" --pids "$folder" \
        >>"$folder/proxy.log" 2>&1 &
    proxy=$!
    started+=("$proxy")
    says proxy '^ready' 60
}

# start_proxied INDEX OPTION…: starts a node, or starts it again. Its seeds are n1 to n3. Does not wait for it.
start_proxied() {
    restart "$@" --host "127.0.1.$1" --advertise "127.0.2.$1" \
        --seed "127.0.2.1:${ports[1]}" --seed "127.0.2.2:${ports[2]}" --seed "127.0.2.3:${ports[3]}"
    echo "$pid" >"$folder/n$1.pid"
}

# start_behind_proxy OPTION…: starts n1 to n3, and the proxy with these options.
start_behind_proxy() {
    local index
    start_proxy 3 "$@"
    for index in 1 2 3; do start_proxied "$index" --expect 3; done
    for index in 1 2 3; do says "n$index" '^ready ' 60; done
}
