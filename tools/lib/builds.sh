# Builds of the package in the current folder. Sourced, not run.

# Releases have no debug information, which saves a tenth of the compiler's time.
without_debug_information=(-debug-info-format none)
# Without optimization, each module is also compiled in one step instead of several, which saves another 30 %.
quick_options=("${without_debug_information[@]}")
for option in -whole-module-optimization -disable-batch-mode -num-threads 1 -no-emit-module-separately-wmo; do
    quick_options+=(-Xswiftc "$option")
done
# If somebody works here with plain `swift build`, the tests use that build, because other options would compile
# everything again.
test_options=()
if [[ -n ${CI-} || ! -e .build/debug.yaml ]] || grep -q -e -no-emit-module-separately-wmo .build/debug.yaml; then
    test_options=("${quick_options[@]}")
fi

# Optimized programs do not check for exclusive access at run time, which takes a sixth of a request's instructions. The
# tests are debug builds, and have these checks.
release_options=(-c release "${without_debug_information[@]}" -Xswiftc -enforce-exclusivity=unchecked)

# Programs that run without Swift. They have build folders of their own: their compiler options differ from those of
# `swift build -c release`, and in one folder each build would undo the other.
optimized=("${release_options[@]}" --static-swift-stdlib)
static_folder=.build/release-static
static_options=("${optimized[@]}" --traits TLS --scratch-path "$static_folder")
# The simulator can plant bugs, for which all modules are compiled differently.
simulator_folder=.build/release-simulator
simulator_options=("${optimized[@]}" --traits PlantedBugs --scratch-path "$simulator_folder")
# tools/test compiles all optimized modules only once, as for the simulator, which saves minutes. That build is without
# TLS, so it also shows that the package builds without the trait.
if [[ -n ${SHARED_BUILD-} ]]; then
    static_folder=$simulator_folder
    static_options=("${simulator_options[@]}")
fi
static_programs=$static_folder/release
simulator=$simulator_folder/release/toystore-sim

# build_programs [PRODUCT…]: builds these programs, or else toystore-node, toystore and toystore-bench.
build_programs() {
    local product
    for product in ${*:-toystore-node toystore toystore-bench}; do
        swift build "${static_options[@]}" --product "$product" || return
    done
}

# Builds `$simulator`.
build_simulator() {
    swift build "${simulator_options[@]}" --product toystore-sim
}

# The commit of each release from which nodes are upgraded.
declare -A earlier_commits=([0.3]=81936e34 [0.4]=5f7d9cbd [0.5]=eccb3f1c)
commit_of_release() { echo "${earlier_commits[$1]}"; }

# build_earlier VERSION: builds toystore-node and toystore of a release, into .build/release-VERSION/.build/debug.
build_earlier() (
    local product folder=.build/release-$1
    mkdir -p "$folder" && exec 9<"$folder" && flock 9 || exit
    [[ -e $folder/built ]] && exit
    git archive "${earlier_commits[$1]}" | tar -x -C "$folder" || exit
    for product in toystore-node toystore; do
        swift build --package-path "$folder" "${quick_options[@]}" --product "$product" || exit
    done
    touch "$folder/built"
)
