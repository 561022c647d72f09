# shellcheck shell=bash
# The stages of tools/test, and its jobs in the background. Sourced, not run.

started=$SECONDS
results=()

# stage NAME ADVICE COMMAND…: runs the command. If it fails, prints the advice and ends this script.
stage() {
    local name=$1 advice=$2 begun=$SECONDS status=0
    shift 2
    echo "== $name"
    "$@" || status=$?
    if ((status != 0)); then
        echo "== tools/test failed at: $name (exit code $status). $advice" >&2
        exit 1
    fi
    results+=("$name $((SECONDS - begun)) s")
}

# Long jobs that only need processor time run in the background, beside tests that mostly wait.
declare -A jobs=()
logs=$(mktemp -d)

# begin NAME COMMAND…: runs a command in the background. It ends with this script.
begin() {
    # A process group for each, so that all of it can be ended.
    set -m
    # The exit code goes to a file, because bash forgets it once a later child gets the same process ID.
    (
        ("${@:2}")
        echo "$?" >"$logs/$1.status"
    ) </dev/null >"$logs/$1" 2>&1 &
    set +m
    jobs[$1]=$!
}

# when_idle COMMAND…: runs the command of a background job with processor time that nothing else uses.
when_idle() {
    chrt --idle --pid 0 "$BASHPID"
    "$@"
}

# finish NAME: waits for the command, prints what it has written, and returns its exit code.
finish() {
    [[ -s $logs/$1.status ]] || wait "${jobs[$1]}"
    unset "jobs[$1]"
    cat "$logs/$1"
    [[ -s $logs/$1.status ]] || return 1
    return "$(<"$logs/$1.status")"
}

# Compilers have process groups of their own. SwiftPM ends them if it is interrupted, but not if it is terminated.
end_jobs() {
    local name
    for name in "${!jobs[@]}"; do
        [[ -e $logs/$name.status ]] || kill -INT -- "-${jobs[$name]}" 2>/dev/null
    done
    rm -r "$logs"
}
trap end_jobs EXIT

# Prints how long all stages have taken.
summarize() {
    local summary
    summary=$(printf ', %s' "${results[@]}")
    echo "== tools/test passed in $((SECONDS - started)) s: ${summary:2}"
}
