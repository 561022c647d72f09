# shellcheck shell=bash disable=SC2034
# The builds of the package in the current folder. Sourced, not run.
#
# `debug` and `optimized` are those of `swift build` and `swift build -c release`. A trait compiles all our modules
# differently, so the others have folders of their own, in which they cannot undo these two.
declare -A build_options=(
    [debug]=''
    [optimized]='-c release'
    [tls]='--traits TLS --scratch-path .build/tls'
    [shipped]='-c release --traits TLS --scratch-path .build/tls'
    [planted]='-c release --traits TLS,PlantedBugs --scratch-path .build/planted'
)
declare -A built=(
    [debug]=.build/debug
    [optimized]=.build/release
    [tls]=.build/tls/debug
    [shipped]=.build/tls/release
    [planted]=.build/planted/release
)
simulator=${built[planted]}/toystore-sim

# with_flags BUILD COMMAND…: runs SwiftPM so that the dependencies get flags like those of our modules in Package.swift.
# SwiftPM does not see these variables, so a later `swift run` finds nothing to compile again. It would with -Xswiftc.
with_flags() (
    # One batch is the nearest to one step for a module with which SwiftPM can still compile plugins.
    local flags='-driver-batch-count 1'
    [[ ${built[$1]} == */release ]] && flags=-enforce-exclusivity=unchecked
    export ADDITIONAL_SWIFT_DRIVER_FLAGS=$flags
    # The second variable is for Clang: it appends -g0, and does not say so.
    [[ -v DEBUG_INFORMATION ]] || export ADDITIONAL_SWIFT_DRIVER_FLAGS+=' -Xfrontend -gnone' CCC_OVERRIDE_OPTIONS='# +-g0'
    # SwiftPM passes traits to the compiler in the order of a set. Another order would compile everything again.
    export SWIFT_DETERMINISTIC_HASHING=1
    set -o pipefail
    if ! has_colours "$1"; then
        "${@:2}" | cat
    elif [[ -t 1 ]]; then
        "${@:2}"
    else
        in_terminal "${@:2}"
    fi
)

# SwiftPM asks the compiler for colours if its output is a terminal, and compiles everything again when that changes. So
# a build stays as it is, and a new one becomes what `swift run` would make of it here.
if [[ -t 1 ]]; then began_in_terminal=1; else began_in_terminal=0; fi
has_colours() {
    if [[ -e ${built[$1]}.yaml ]]; then grep -qF '"-color-diagnostics"' "${built[$1]}.yaml"; else ((began_in_terminal)); fi
}

# in_terminal COMMAND…: gives a command a terminal, and prints its output as plain lines.
in_terminal() {
    # `script` passes an interruption on as SIGTERM, at which SwiftPM would leave its compilers running.
    SHELL=$BASH script -qec "trap 'kill -INT \$!; wait' TERM; env --default-signal=INT ${*@Q} & wait \$!" /dev/null </dev/null |
        stdbuf -o0 tr '\r' '\n' | sed -uE 's/\x1b\[[0-9;]*[A-Za-z]//g; /^$/d'
}

# build BUILD ARGUMENT…: runs `swift build`.
build() {
    local options
    read -ra options <<<"${build_options[$1]}"
    with_flags "$1" swift build "${options[@]}" "${@:2}"
}

# build_programs BUILD PRODUCT…: builds these programs into the folder `${built[BUILD]}`.
build_programs() {
    local product products=("${@:2}")
    # SwiftPM builds either one product or all. This target stands for two, whose modules then compile side by side.
    if [[ "$2 ${3-}" == 'toystore-node toystore' ]]; then
        build "$1" --target toystore-cluster-programs || return
        products=("${@:4}")
    fi
    for product in "${products[@]}"; do build "$1" --product "$product" || return; done
}

# The commit of each release from which nodes are upgraded.
declare -A earlier_commits=([0.3]=81936e34 [0.4]=5f7d9cbd [0.5]=eccb3f1c [0.6]=c7b241f2 [0.7]=e21c5ff9)

# build_earlier VERSION: builds toystore-node and toystore of a release, into .build/earlier/VERSION. All releases are
# built in one place, so that their dependencies are compiled only once.
build_earlier() (
    local product
    mkdir -p .build/earlier/source && exec 9<.build/earlier && flock 9 || exit
    [[ -d .build/earlier/$1 ]] && exit
    rm -rf .build/earlier/source/{Modules,Executables,Tests,Benchmarks}
    git archive "${earlier_commits[$1]}" | tar -xm -C .build/earlier/source && cd .build/earlier || exit
    for product in toystore-node toystore; do
        build debug --no-color-diagnostics --package-path source --product "$product" || exit
    done
    mkdir -p new && cp source/.build/debug/toystore{-node,} new && mv new "$1"
)
