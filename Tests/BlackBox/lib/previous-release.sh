# Builds the previous release from the history of the repository, unless OLD_PROGRAMS names a folder with its
# toystore-node and toystore. Those are then in `$old`, and the current programs in `$new`. Sourced after nodes.sh.
# shellcheck disable=SC2154
new=$(dirname "$node_program")
old=${OLD_PROGRAMS:-$root/.build/earlier/$previous_release}

if [[ -z ${OLD_PROGRAMS-} ]]; then
    git -C "$root" cat-file -e "$previous_commit" ||
        fail "this clone lacks the commit $previous_commit: run git fetch --unshallow, or set OLD_PROGRAMS"
    (cd "$root" && build_previous_release) >"$folder/build.log" 2>&1 ||
        fail "release $previous_release does not build" "$folder/build.log"
fi
[[ -x $old/toystore-node && -x $old/toystore ]] || fail "$old lacks toystore-node or toystore"
cmp -s "$old/toystore-node" "$new/toystore-node" && fail "$old has the programs of this build"
