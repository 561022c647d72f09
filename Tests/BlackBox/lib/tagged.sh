# Another package that gets this one by a version tag. Sourced after nodes.sh, not run.
# shellcheck disable=SC2154
source "$root/tools/lib/builds.sh"

# tag_copy: makes `$folder/toystore` a repository with the files of the checkout and one tag, and sets `dependency`.
tag_copy() {
    mkdir "$folder/toystore" && cd "$folder" || exit 1
    git -C "$root" ls-files -z --cached --others --exclude-standard |
        tar -c -C "$root" --null --ignore-failed-read -T - | tar -x -C toystore || fail "the checkout cannot be copied"
    (cd toystore && git init -qb main && git add . && git -c user.name=test -c user.email=test@example.org commit -qm test &&
        git tag v0.9.0) || fail "the copy cannot be committed"
    # shellcheck disable=SC2034
    dependency="url: \"file://$folder/toystore\", from: \"0.9.0\""
}

# with_swift_build COMMAND ARGUMENT…: runs a command of SwiftPM with the default build system of Swift 6.4 and Xcode.
with_swift_build() { swift "$1" --build-system swiftbuild "${@:2}"; }
