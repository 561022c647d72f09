# Functions for tools/run, tools/demo and the black-box tests. Sourced, not run.

# bold TEXT: prints the text, in bold on a terminal.
bold() {
    if [[ -t 1 ]]; then printf '\033[1m%s\033[0m' "$1"; else printf '%s' "$1"; fi
}

# say TEXT: prints a step.
say() {
    echo "$(bold "==") $1"
}

# build_release [--tls] ROOT PRODUCT…: builds in release mode, into the folder `release_programs`; ends the script on
# failure. Colours are off, because they change the compiler's arguments, and a build from a pipe would be repeated on a
# terminal. A trait changes them too, so the build with TLS has a folder of its own.
build_release() {
    local root product begun options=() scratch=.build duration="about 5 minutes on two cores"
    if [[ $1 == --tls ]]; then
        scratch=.build/release-tls duration="longer than one without TLS, because it includes BoringSSL"
        options=(--traits TLS --scratch-path "$scratch")
        shift
    fi
    root=$1 release_programs=$1/$scratch/release
    shift
    for product in "$@"; do
        begun=$SECONDS
        if [[ -x $release_programs/$product ]]; then
            say "building $product (only what has changed)"
        else
            say "building $product: the first release build takes $duration"
        fi
        if ! (cd "$root" && swift build -c release --no-color-diagnostics "${options[@]}" --product "$product"); then
            echo "$product could not be built; see the compiler's output above" >&2
            exit 1
        fi
        ((SECONDS - begun > 5)) && say "built $product in $((SECONDS - begun)) s"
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

# free_port FIRST: prints the first port from FIRST upwards, in steps of 10, that is free together with the next two.
free_port() {
    local port=$1
    while port_taken "$port" || port_taken $((port + 1)) || port_taken $((port + 2)); do
        port=$((port + 10))
        if ((port > 65000)); then return 1; fi
    done
    echo "$port"
}
