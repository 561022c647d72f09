# Functions for the scripts about clusters with a secret. Sourced, not run. Their current folder is `$folder`.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/nodes.sh"
toystore=$(dirname "$node_program")/toystore
cd "$folder" || exit 1

# admin ARGUMENT…: runs the command line with the file `secret`.
admin() { "$toystore" "$@" --secret-file secret; }

# new_token NAME OPTION…: creates a token, in the file of its name.
new_token() {
    admin token create "$@" >created || fail "the token $1 cannot be created"
    mv created "$1"
}

# succeeds COMMAND…: fails unless the command succeeds; its output is in the file `out`.
succeeds() { "$@" >out 2>&1 || fail "this has failed: $*" out; }

# prints PATTERN COMMAND…: fails unless the output of a command matches, whatever its status is.
prints() {
    "${@:2}" >out 2>&1
    grep -qE -- "$1" out || fail "\"$1\" is not in the output of: ${*:2}" out
}

# refused STATUS PATTERN COMMAND…: fails unless a command ends with this status, and its output matches.
refused() {
    "${@:3}" >out 2>&1
    [[ $? == "$1" ]] || fail "this has not ended with $1: ${*:3}" out
    grep -qE -- "$2" out || fail "\"$2\" is not in the output of: ${*:3}" out
}
