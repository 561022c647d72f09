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
