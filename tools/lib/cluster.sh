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
