# shellcheck shell=bash disable=SC2034
# The builds of the package in the current folder. Sourced, not run.
#
# `debug` and `optimized` are those of `swift build` and `swift build -c release`. A trait compiles all our modules
# differently, so the others have folders of their own, in which they cannot undo these two.
declare -A build_options=(
    [debug]=''
    [optimized]='-c release'
    [tls]='--traits TLS --scratch-path .build/tls'
    [secure]='-c release --traits TLS --scratch-path .build/tls'
    [shipped]='-c release --traits TLS --scratch-path .build/shipped'
    [planted]='-c release --traits TLS,PlantedBugs --scratch-path .build/planted'
)
declare -A built=(
    [debug]=.build/debug
    [optimized]=.build/release
    [tls]=.build/tls/debug
    [secure]=.build/tls/release
    [shipped]=.build/shipped/release
    [planted]=.build/planted/release
)
simulator=${built[planted]}/toystore-sim

# The scripts know the files of this build system, and the flags below need it. Swift 6.4 has another default.
native=(--build-system native)

# with_flags BUILD COMMAND…: runs SwiftPM with flags that save time, also for the dependencies. SwiftPM does not see
# these variables, so a later `swift run` finds nothing to compile again. It would with -Xswiftc.
with_flags() (
    # One step for a module, instead of one for its interface and one for its files. The compiler's remark about that
    # cannot be turned off. With a list of files, plugins would not compile.
    local flags='-whole-module-optimization -disable-batch-mode -num-threads 1 -driver-filelist-threshold 1000000'
    [[ ${built[$1]} == */release ]] && flags=-enforce-exclusivity=unchecked
    flags+=' -no-emit-module-separately-wmo'
    export ADDITIONAL_SWIFT_DRIVER_FLAGS=$flags
    # The second variable is for Clang: it appends -g0, and does not say so.
    [[ -v DEBUG_INFORMATION ]] || export ADDITIONAL_SWIFT_DRIVER_FLAGS+=' -Xfrontend -gnone' CCC_OVERRIDE_OPTIONS='# +-g0'
    # SwiftPM passes traits to the compiler in the order of a set. Another order would compile everything again.
    export SWIFT_DETERMINISTIC_HASHING=1
    set -o pipefail
    if ! has_colours "$1"; then
        "${@:2}" 2>&1 | tee "${build_log:-/dev/null}"
    elif [[ ! -t 1 ]]; then
        in_terminal "${@:2}" | tee "${build_log:-/dev/null}"
    elif [[ -n ${build_log-} ]]; then
        shift && SHELL=$BASH script -qec "${*@Q}" "$build_log"
    else
        "${@:2}"
    fi
)

# SwiftPM asks the compiler for colours if its output is a terminal, and compiles everything again when that changes. So
# a build stays as it is, and a new one becomes what `swift run` would make of it here. An option cannot do that:
# --color-diagnostics has no effect in a pipe, and after --no-color-diagnostics, a `swift run` would add the colours.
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

# build BUILD ARGUMENT…: runs `swift build`. If `refuses_warnings` is set, it fails for a warning about our sources. The
# compiler's flag for that cannot be given to dependencies, and would make `swift run` compile everything again.
build() (
    local options build_log='' warned
    read -ra options <<<"${build_options[$1]}"
    if [[ -n ${refuses_warnings-} ]]; then build_log=$(mktemp) && trap 'rm -f "$build_log"' EXIT; fi
    with_flags "$1" swift build "${native[@]}" "${options[@]}" "${@:2}" || exit
    [[ -n $build_log ]] || exit 0
    mapfile -t warned < <(sed 's/\x1b\[[0-9;]*[A-Za-z]//g' "$build_log" |
        grep -aoP "\Q$PWD/\E\K(Modules|Executables|Tests|Benchmarks)/[^:]+(?=:\d+:\d+: warning: )" | sort -u)
    ((${#warned[@]})) || exit 0
    # The next build has to show them again.
    touch "${warned[@]}"
    echo "error: the compiler has warned of ${warned[*]}" >&2
    exit 1
)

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

# The release from which nodes are upgraded.
previous_release=0.8 previous_commit=5d246c34

# Builds its toystore-node and toystore into .build/earlier/VERSION. The next one is built in the same place, so that
# the dependencies are not compiled again.
build_previous_release() (
    local product
    mkdir -p .build/earlier/source && exec 9<.build/earlier && flock 9 || exit
    [[ -d .build/earlier/$previous_release ]] && exit
    rm -rf .build/earlier/source/{Modules,Executables,Tests,Benchmarks}
    git archive "$previous_commit" | tar -xm -C .build/earlier/source && cd .build/earlier || exit
    for product in toystore-node toystore; do
        build debug --no-color-diagnostics --package-path source --product "$product" || exit
    done
    mkdir -p new && cp source/.build/debug/toystore{-node,} new && mv new "$previous_release"
)
