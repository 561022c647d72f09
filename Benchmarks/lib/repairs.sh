# Functions for the scripts that make the copies of n3 differ. Sourced after cluster.sh, not run.

# restart COMMAND [OPTION…]: runs a command while n3 is stopped.
restart() {
    kill "${pids[3]}"
    ends "${pids[3]}" 60
    "$1"
    start_node 3 "${@:2}"
    says n3 '^ready ' 300
    await 'all(.members[]; .answered)'
    # The nodes exchange their memberships, and hints get a head start.
    sleep 6
}
back_up() { cp -a "$folder/nodes/n3/store" "$folder/old"; }
restore() { rm -r "$folder/nodes/n3/store" && mv "$folder/old" "$folder/nodes/n3/store"; }

# repair [ACTION]: prints the status of n1, after an action that concerns only that node.
repair() { curl -sf ${1:+-X POST} "http://127.0.0.1:$((ports[1] + 1))/v1/repair?local=true${1:+&action=$1}"; }

# compare ACTION: has n1 compare its copies with both peers.
compare() {
    repair "$1" >/dev/null
    until repair | grep -q '"pendingComparisons":0'; do keep_waiting 0.1; done
}

# measure COMMAND…: sets `seconds`, and the `bytes` and `cpu` milliseconds of all nodes together.
measure() {
    local began
    bytes=$(received_bytes 1 2 3) cpu=$(cpu_milliseconds 1 2 3) began=$EPOCHREALTIME
    "$@"
    seconds=$(jq -n "$EPOCHREALTIME - $began")
    bytes=$(($(received_bytes 1 2 3) - bytes)) cpu=$(($(cpu_milliseconds 1 2 3) - cpu))
}
