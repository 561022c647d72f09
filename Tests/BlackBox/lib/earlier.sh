# Builds the release `$version` from the history of the repository, unless OLD_PROGRAMS names a folder with its
# toystore-node and toystore. Those are then in `$old`, and the current programs in `$new`. Sourced after nodes.sh.
# shellcheck disable=SC2154
release=${earlier_commits[$version]}
new=$(dirname "$node_program")
old=${OLD_PROGRAMS:-$root/.build/earlier/$version}

if [[ -z ${OLD_PROGRAMS-} ]]; then
    git -C "$root" cat-file -e "$release" ||
        fail "this clone lacks the commit $release: run git fetch --unshallow, or set OLD_PROGRAMS"
    (cd "$root" && build_earlier "$version") >"$folder/build.log" 2>&1 ||
        fail "$release does not build" "$folder/build.log"
fi
[[ -x $old/toystore-node && -x $old/toystore ]] || fail "$old lacks toystore-node or toystore"
cmp -s "$old/toystore-node" "$new/toystore-node" && fail "$old has the programs of this build"
