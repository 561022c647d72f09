# Two sites behind proxy.py: n1 to n3 are east, and n4 to n6 west. A later n7 is east. Sourced after nodes.sh, not run.
# shellcheck disable=SC2154
# shellcheck source=Tests/BlackBox/lib/proxy.sh
source "$root/Tests/BlackBox/lib/proxy.sh"
zones=('' east east east west west west east)

# start_sites MILLISECONDS OPTION…: starts six nodes with these options, and waits until they have their data. The sites
# are a round trip of so many milliseconds apart. `nodes` has the addresses for clients, and `control` that of the link.
start_sites() {
    local index
    nodes=() site_options=(--replicas 6 "${@:2}")
    for index in {1..7}; do
        new_port
        ports[index]=$port
    done
    control=127.0.2.1:$((ports[1] + 1))
    start_proxy 7 --west={4,5,6} --round-trip "$1" --control "${control#*:}"
    for index in {1..6}; do
        nodes+=("127.0.1.$index:${ports[index]}")
        start_at_site "$index" --expect 6
    done
    for index in {1..6}; do says "n$index" '^ready ' 120; done
    export TOYSTORE_NODE=${nodes[0]} NODES=${nodes[*]}
    "${node_program%-node}" wait --members 6 --at-most 120s 2>"$folder/waiting.log" ||
        fail "the members do not get their data" "$folder/waiting.log"
}

# start_at_site INDEX [OPTION…]: starts a node, or starts it again. Does not wait for it.
start_at_site() { start_proxied "$@" --zone "${zones[$1]}" "${site_options[@]}"; }

# tell_link cut|stall|heal: changes the link between the sites, as proxy.py describes.
tell_link() {
    { echo "$1" >&0 && read -r _; } <>"/dev/tcp/${control/://}" || fail "the proxy does not $1 the link" "$folder/proxy.log"
}

# step NAME [ARGUMENT…]: runs a step of sites/steps.py. It needs the libraries of redis.sh.
step() {
    "$venv/bin/python" -B "$root/Tests/BlackBox/sites/steps.py" "$@" ||
        fail "the step \"$*\" has failed" "$folder/n1.log"
}
