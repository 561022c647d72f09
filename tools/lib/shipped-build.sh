# shellcheck shell=bash disable=SC2154 # builds.sh has the variables.
# The build that ships, which a profile of real loads guides. Sourced in the root after builds.sh, not run.

toolchain=$(swiftc -print-target-info | sed -n 's#.*"runtimeResourcePath": "\(.*\)/lib/swift".*#\1#p')
profiles=$PWD/.build/shipped/profiles

# build_anew OPTION…: builds toystore-node and toystore into `${built[shipped]}`.
#
# Both builds use that folder, because a profile names a private function by the path of its object file. It is emptied
# first, because the compiler would keep an object file whose source has not changed, whatever the profile says.
build_anew() {
    rm -rf "${built[shipped]%/*}"/*-linux-*
    build shipped --target toystore-cluster-programs "$@"
}

# Builds programs that count what they execute, runs the loads, and merges the counts.
train() {
    rm -rf "$profiles"
    # Without -Xfrontend, the driver drops the flag silently.
    build_anew -Xswiftc -Xfrontend -Xswiftc -ir-profile-generate -Xswiftc -Xclang-linker -Xswiftc -fprofile-generate || return
    # Each process gets its own file. In a shared one (%m), some counts overflow.
    LLVM_PROFILE_FILE=$profiles/%p.profraw PROGRAMS=$PWD/${built[shipped]} Benchmarks/Training/run || return
    # Another llvm-profdata than the compiler's may not read its files. Swift's helper functions count once for each
    # module that has them, and would outweigh all others.
    "$toolchain/bin/llvm-profdata" merge --no-function '^__swift_' --output "$profiles/merged" "$profiles"/*.profraw
}

# Builds toystore-node, toystore and toystore-bench.
build_shipped_programs() {
    local guide=()
    if [[ $(swiftc -frontend -help-hidden) == *-ir-profile-use* ]]; then
        echo "== building and training a node that records a profile"
        # Otherwise, a benchmark could take the programs that count.
        train || { rm -f "${built[shipped]}"/toystore{-node,}; return 1; }
        guide=(-Xswiftc -Xfrontend -Xswiftc "-ir-profile-use=$profiles/merged")
    else
        echo "this release of Swift cannot use a profile, so the node will take more processor time" >&2
        # Nobody would read that.
        [[ -z ${CI-} ]] || return 1
    fi
    echo "== building the programs"
    build_anew "${guide[@]}" && build shipped --product toystore-bench "${guide[@]}" || return
    # The compiler gives the functions that a profile finds hot a section of this name.
    ((${#guide[@]} == 0)) || grep -qF .text.hot "${built[shipped]}"/Coordinator.build/*.o && return
    echo "the compiler has ignored the profile" >&2
    return 1
}
