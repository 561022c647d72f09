# The members of etcd, with the numbers 4 to 6. Sourced after cluster.sh, not run.
# shellcheck disable=SC2154,SC2034 # cluster.sh has the variables.
require_packages python3 && unpack_package etcd-server "$root/.build/etcd" || exit

etcd_url() { echo "http://127.0.0.1:$((ports[$1] + ${2-0}))"; }
start_etcd() {
    "$root/.build/etcd/usr/bin/etcd" --name "n$1" --data-dir "$folder/etcd$1" \
        --listen-client-urls "$(etcd_url "$1")" --advertise-client-urls "$(etcd_url "$1")" \
        --listen-peer-urls "$(etcd_url "$1" 1)" --initial-advertise-peer-urls "$(etcd_url "$1" 1)" \
        --initial-cluster "n4=$(etcd_url 4 1),n5=$(etcd_url 5 1),n6=$(etcd_url 6 1)" >>"$folder/n$1.log" 2>&1 </dev/null &
    pids[$1]=$!
    started+=("$!")
}
await_etcd() {
    local index
    for index in 4 5 6; do
        until curl -sf -m 5 "$(etcd_url "$index")/health" | grep -q true; do keep_waiting 0.25; done
    done
}
