# Functions for tools/run, tools/demo and the black-box tests. Sourced, not run.
source "$(dirname "${BASH_SOURCE[0]}")/builds.sh"

# bold TEXT: prints the text, in bold on a terminal.
bold() {
    if [[ -t 1 ]]; then printf '\033[1m%s\033[0m' "$1"; else printf '%s' "$1"; fi
}

# say TEXT: prints a step.
say() {
    echo "$(bold "==") $1"
}

# build_release [--tls] [--quick] ROOT PRODUCT…: builds into the folder `release_programs`, optimized unless it is to be
# quick; ends the script on failure. Colours are off, because they change the compiler's arguments, and a build from a
# pipe would be repeated on a terminal. A trait and other options change them too, so each has a folder of its own.
build_release() {
    local root product programs selection begun options=("${release_options[@]}") scratch=.build mode=release tls='' minutes='7 to 14'
    while [[ $1 == --* ]]; do
        [[ $1 == --tls ]] && tls=-tls
        [[ $1 == --quick ]] && mode=debug minutes='3 to 5' options=("${quick_options[@]}")
        shift
    done
    [[ $mode == debug ]] && scratch=.build/quick$tls
    [[ $mode == release && -n $tls ]] && scratch=.build/release-tls
    options+=(--scratch-path "$scratch" ${tls:+--traits TLS})
    root=$1 release_programs=$1/$scratch/$mode
    shift
    for product in "$@"; do
        begun=$SECONDS
        programs=$product selection=--product
        # This is a target that stands for two products, which are then built in one pass.
        [[ $product == toystore-cluster-programs ]] && programs='toystore-node and toystore' selection=--target
        if [[ -x $release_programs/${programs%% *} ]]; then
            say "building $programs (only what has changed)"
        else
            say "building $programs: the first build takes $minutes minutes on two cores${tls:+, and more for TLS}"
        fi
        if ! (cd "$root" && swift build --no-color-diagnostics "${options[@]}" "$selection" "$product"); then
            echo "$programs could not be built; see the compiler's output above" >&2
            exit 1
        fi
        ((SECONDS - begun > 5)) && say "built $programs in $((SECONDS - begun)) s"
    done
    return 0
}

# port_taken PORT: whether a socket of this host uses the port, for TCP or UDP.
port_taken() {
    local hex
    printf -v hex '%04X' "$1"
    # The local address is the second field; state 0A is LISTEN, and 07 stands for every UDP socket.
    awk -v port=":$hex" 'substr($2, length($2) - 4) == port && ($4 == "0A" || $4 == "07") { found = 1 }
        END { exit !found }' /proc/net/tcp /proc/net/tcp6 /proc/net/udp /proc/net/udp6 2>/dev/null
}

# free_port FIRST: prints the first port from FIRST upwards, in steps of 10, that is free together with the next four.
free_port() {
    local port=$1
    while port_taken "$port" || port_taken $((port + 1)) || port_taken $((port + 2)) || port_taken $((port + 3)) ||
        port_taken $((port + 4)); do
        port=$((port + 10))
        if ((port > 65000)); then return 1; fi
    done
    echo "$port"
}
