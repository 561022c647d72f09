# Three nodes behind proxy.py. Sourced after nodes.sh, not run.
# shellcheck disable=SC2154
require_packages python3 || exit 1

# start_behind_proxy OPTION…: starts n1 to n3 at `ports`, and the process `proxy` with these options. Clients reach node
# N without a delay at 127.0.1.N.
start_behind_proxy() {
    local index seeds=()
    : >"$folder/proxy.log"
    python3 -B "$root/Tests/BlackBox/lib/proxy.py" "${ports[@]:1:3}" "$@" --pids "$folder" \
        >>"$folder/proxy.log" 2>&1 &
    proxy=$!
    started+=("$proxy")
    says proxy '^ready' 60
    for index in 1 2 3; do seeds+=(--seed "127.0.2.$index:${ports[index]}"); done
    for index in 1 2 3; do
        restart "$index" "${seeds[@]}" --expect 3 --host "127.0.1.$index" --advertise "127.0.2.$index"
        echo "$pid" >"$folder/n$index.pid"
    done
    for index in 1 2 3; do says "n$index" '^ready ' 60; done
}
