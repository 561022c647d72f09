# Builds other packages with what has been compiled for the tests of TLS. Sourced in the root, not run.
#
# A copy of the build folder is mounted in its place, so that only new or renamed modules are compiled, and the folder
# itself does not change. The copy is in `$folder`, which is removed at the end.
root=$PWD
source tools/lib/builds.sh

scratch=$root/.build/tls
if [[ ! -d $scratch/debug ]]; then
    echo "there is no debug build with TLS: run tools/test --filter ${0##*/}" >&2
    exit 1
fi
folder=$(mktemp -d) || exit 1
trap 'rm -rf "$folder"' EXIT
trap 'exit 130' INT TERM
mkdir "$folder/build"
for part in "$scratch"/{checkouts,repositories,workspace-state.json,build.db,debug,debug.yaml,*-linux-*}; do
    cp -a "$part" "$folder/build" || exit 1
done

# with_copy COMMAND…: runs a command with the copy mounted as the build folder.
with_copy() {
    # Users other than root need a user namespace to mount.
    local unshare=(unshare --mount) flags=()
    [[ $1 == swift ]] && flags=(with_flags tls)
    [[ $1 == swift && $2 != package ]] && set -- "${@:1:2}" "${native[@]}" "${@:3}"
    ((EUID == 0)) || unshare+=(--map-root-user)
    # SwiftPM has its locks in TMPDIR. Other scripts must not wait for the one of this copy.
    TMPDIR=$folder "${flags[@]}" "${unshare[@]}" bash -c '
        mount --make-rprivate / && mount --bind "$0" "$1" && cd "$2" && exec "${@:3}"' \
        "$folder/build" "$scratch" "$folder" "$@"
}

fail() {
    echo "FAILED: $1" >&2
    [[ -n ${2-} ]] && tail -n 20 "$2" | sed 's/^/    /' >&2
    exit 1
}
