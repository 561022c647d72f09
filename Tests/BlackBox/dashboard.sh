#!/usr/bin/env bash
# runs: release
# Uses the dashboard in headless Chromium as an operator would: with a real cluster, and with 100 made-up members.
#
#   dashboard.sh                 runs the checks
#   dashboard.sh --screenshots   takes the pictures of the overview again; PROGRAMS should be optimized
#   dashboard.sh --pictures      takes those of keys and tables
#   dashboard.sh --measure       prints the time to the first paint, and the CPU time that five open pages cost a node
#                                of an idle cluster of three. Each page has an empty cache, and the times are medians
source "$(dirname "${BASH_SOURCE[0]}")/../../tools/lib/install.sh"
venv=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)/.build/venv-dashboard
require_packages chromium-headless-shell python3-venv || exit 1
require_python_package "$venv" playwright 'playwright>=1.45,<2' || exit 1
if [[ ${1-} == --screenshots || ${1-} == --pictures ]]; then
    require_packages fonts-inter && require_python_package "$venv" PIL pillow || exit 1
fi
# The overview shows the ports and the archive's path. In namespaces, they are the same on every machine.
[[ ${1-} == --screenshots ]] && source "$(dirname "${BASH_SOURCE[0]}")/lib/namespace.sh"
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"

with_atomic_port=1
# The checks write their data in bursts, which take long on a loaded machine.
cluster_options+=(--timeout 30s)

# drive SCRIPT ARGUMENT…: runs a script that uses the browser.
drive() {
    "$venv/bin/python" "$root/Tests/BlackBox/dashboard/$1" "${@:2}" || fail "$1 has failed" "$folder/n1.log"
}

page_url() {
    echo "$(url 1)/"
}

# add_member INDEX ARGUMENT…: starts a node that joins n1. Unlike those of start_cluster, it has the default partitions.
add_member() {
    local seed=()
    (($1 > 1)) && seed=(--seed "127.0.0.1:${ports[1]}")
    new_port
    start "n$1" --port "$port" --data-dir "$folder/n$1" ${seed[@]+"${seed[@]}"} "${@:2}"
    says "n$1" '^ready ' 60
    ports[$1]=$port pids[$1]=$pid
}

case ${1-} in
"")
    start_cluster 3 20
    new_port
    start n4 --port "$port" --data-dir "$folder/n4" --seed "127.0.0.1:${ports[1]}" --join manual --zone '<i>zone</i>'
    # Otherwise, the shell would report that the checks have killed it.
    disown "${pids[3]}"
    drive checks.py "$(page_url)" "${pids[1]}" "${pids[3]}"
    ends "${pids[1]}" 30
    ((status == 0)) || fail "a node with an open page has ended with code $status" "$folder/n1.log"
    ;;
--screenshots)
    mkdir "$folder/backups" && mount --bind "$folder/backups" /var/backups || exit 1
    next_port=7400
    shop=(--cluster shop --archive /var/backups/shop)
    zones=(west east north)
    for index in 1 2 3 4 5; do add_member "$index" "${shop[@]}" --zone "${zones[index % 3]}"; done
    eventually "$(dirname "$node_program")/toystore" wait --members 5
    new_port
    start n6 --port "$port" --data-dir "$folder/n6" --seed "127.0.0.1:${ports[1]}" "${shop[@]}" --zone west \
        --join manual --transfer-rate 64KiB
    targets=()
    for index in 1 2 3 5; do targets+=(--target "127.0.0.1:${ports[index]}"); done
    load=("$(dirname "$node_program")/toystore-bench" "${targets[@]}" --keys 4000 --value-size 4000 --mix 25/75
        --prefix toybench)
    "${load[@]}" --rate 100 --duration 1s >"$folder/load.log" 2>&1 || fail "the keys cannot be written" "$folder/load.log"
    "${load[@]}" --rate 60 --duration 5m --no-preload >/dev/null 2>&1 &
    started+=($!)
    disown "${pids[4]}"
    drive screenshots.py "$(page_url)" "${pids[4]}" "$root/Modules/Guides/Pictures"
    ;;
--pictures)
    start_cluster 3 0
    drive pictures.py "$(page_url)" "$root/Modules/Guides/Pictures"
    ;;
--measure)
    for index in 1 2 3; do add_member "$index"; done
    drive measure.py "$(page_url)" "${pids[1]}"
    ;;
*)
    echo "usage: dashboard.sh [--screenshots | --pictures | --measure]" >&2
    exit 2
    ;;
esac
