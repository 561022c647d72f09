# shellcheck shell=bash
# The stages of tools/test and .ci/run, and their jobs in the background. Sourced, not run.

started=$SECONDS
results=()
# If it is 1, a failure does not end the run, and `summarize` lists them all.
keeps_going=0

# attempt NAME COMMAND…: runs the command. If the run keeps going, it records a failure instead of returning it.
attempt() {
    "${@:2}" && return
    local status=$?
    ((keeps_going)) || return "$status"
    echo "FAILED: $1 (exit code $status)" | tee -a "$logs/failures" >&2
}

# The folder with a file for each check that has passed, if the run can be resumed.
passed=

# Prints a hash of the work tree. A black-box script counts only for itself, through `checksum`.
tree_hash() (
    export GIT_INDEX_FILE=$logs/index.$BASHPID
    git add -A . ':(exclude,glob)Tests/BlackBox/*.sh' && git write-tree && rm "$GIT_INDEX_FILE"
)

# resume_from FOLDER: has `once` leave out what has passed with the same files, and record what passes now.
resume_from() {
    local tree
    tree=$(tree_hash) || return
    passed=$1/$tree
    [[ -d $passed ]] || { rm -rf "$1" && mkdir -p "$passed"; }
}

# once NAME COMMAND…: attempts a check, unless it has passed in the run that this one resumes. Git ignores the versions
# of the dependencies, and some scripts check less for some users.
once() {
    local record=${passed:+$passed/${1//\//:} $(cksum <<<"${checksum-} $EUID $(cat Package.resolved)")}
    if [[ -e $record ]]; then echo "passed before: $1"; else attempt "$1" recording "$record" "${@:2}"; fi
}

# recording FILE COMMAND…: creates the file if the command passes, unless the work tree has changed since the run began.
recording() {
    "${@:2}" || return
    [[ -z $1 || $(tree_hash) != "${passed##*/}" ]] || touch "$1"
}

# stage NAME ADVICE COMMAND…: attempts the command. If that fails, prints the advice and ends this script.
stage() {
    local name=$1 advice=$2 begun=$SECONDS status=0
    shift 2
    echo "== $name"
    attempt "$name" "$@" || status=$?
    if ((status != 0)); then
        echo "== $0 failed at: $name (exit code $status). $advice" >&2
        [[ ! -e $logs/failures ]] || cat "$logs/failures" >&2
        exit 1
    fi
    results+=("$name $((SECONDS - begun)) s")
}

# essential_stage NAME ADVICE COMMAND…: a stage that later ones need, so that its failure ends any run.
essential_stage() { keeps_going=0 stage "$@"; }

# Long jobs that only need processor time run in the background, beside tests that mostly wait.
declare -A jobs=()
logs=$(mktemp -d)

# begin NAME COMMAND…: runs a command in the background. It ends with this script.
begin() {
    rm -f "$logs/$1.status"
    # A process group for each, so that all of it can be ended.
    set -m
    # The exit code goes to a file, because bash forgets it once a later child gets the same process ID.
    (
        (trap 'exit 130' INT && "${@:2}")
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
# A script that handles an interruption would otherwise count as one more failure, and the next would begin.
trap 'exit 130' INT

# Prints how long all stages have taken, and fails if any failure was recorded.
summarize() {
    local summary
    summary=$(printf ', %s' "${results[@]}")
    if [[ -e $logs/failures ]]; then
        echo "== $0 failed after $((SECONDS - started)) s: ${summary:2}" >&2
        cat "$logs/failures" >&2
        [[ -z $passed ]] || echo "The same command repeats only these, as long as only black-box scripts change." >&2
        return 1
    fi
    [[ -z $passed ]] || rm -r "$passed"
    echo "== $0 passed in $((SECONDS - started)) s: ${summary:2}"
}
