# shellcheck shell=bash disable=SC2154
# Builds and runs the unit tests. Sourced in the root after builds.sh and stages.sh, not run.

test_advice="A random test prints the seed that failed; run one alone with: tools/test --filter NAME"

# These print names of test targets, one in each line.
all_targets() { find Tests -maxdepth 1 -name '?*Tests' -printf '%f\n' | sort; }
# The tests of what only verifies the product. .ci/run has them. Those of the simulators run in the optimized build,
# where they take a twentieth of the time.
simulator_targets() { printf '%sTests\n' ClusterSimulator ModelChecker; }
verification_targets() { printf '%sTests\n' Histories PlantedBugs Teardown{,Examples} toystore-teardown; }
product_targets() { all_targets | grep -vxF -f <(simulator_targets && verification_targets); }
# The tests that differ with the trait TLS.
tls_targets() { grep -rlE '#if !?TLS' Tests/*Tests | cut -d / -f 2 | sort -u; }

# files_with_tls TARGET: prints its files that have a condition on that trait, or that use what such a file declares.
files_with_tls() {
    local files='' more
    local declared='^(?![ /]|.*private ).*?\b(struct|class|enum|actor|extension|typealias|func|let|var) \K\w+'
    more=$(grep -rlE '#if !?TLS' "Tests/$1")
    until [[ $more == "$files" ]]; do
        files=$more
        more=$({ echo "$files" && xargs grep -ohP "$declared" <<<"$files" | grep -rlwF -f - "Tests/$1"; } | sort -u)
    done
    echo "$files"
}

# These print patterns: for all tests of `tls_targets`, and for those in such files. A test's ID ends with its place.
tests_of_tls_targets() { echo "^($(tls_targets | tr - _ | paste -sd '|'))\."; }
tests_in_files_with_tls() {
    local target names
    for target in $(tls_targets); do
        names=$(files_with_tls "$target" | sed 's#.*/##; s/[.+]/\\&/g' | paste -sd '|')
        echo "^${target//-/_}\..*/($names):"
    done | paste -sd '|'
}

# build_tests BUILD: compiles the test targets that the standard input names, and links only these.
build_tests() {
    # Without the check, a target that imports a module without declaring it may still build by chance.
    TEST_TARGETS=$(xargs) build "$1" --product toystorePackageTests --explicit-target-dependency-import-check error
}

# unit_tests BUILD OPTION…: runs the tests without `swift test`, which would lock the build folder against all else.
# If `may_be_none` is set, it is not an error that the options select none.
unit_tests() {
    local status=0 none_matches=69
    "$PWD/${built[$1]}/toystorePackageTests.xctest" --testing-library swift-testing "${@:2}" || status=$?
    [[ $status == "$none_matches" && -n ${may_be_none-} ]] || return "$status"
}

# Tests with sockets, processes, threads and real deadlines. They run one after another, and only beside work that gives
# way to them, because they would miss their deadlines: among parallel tests, each `await` waits until all that are
# ready to run have had a thread. Those of Teardown whose names begin with Run only simulate processes, except the
# conductor's.
outside='^((RPC|ClusterClient|NodeHTTPAPI|NodeRuntime|ClusterLoadGenerator|Toystore|HTTPServing|NodeDaemon|Examples'
outside+='|HTTPPosting|GossipNetwork|AsyncCoordinator|NodeGate|ArchivePlaces|ConnectionAdmission|PosixDisk|ProcessOutput'
outside+='|toystore[A-Za-z_]*)Tests\.|RedisScriptsTests\.ScriptMemoryTests|TeardownTests\.(?!Run(?!Conductor)))'
# The pure layers and the simulators have no real deadlines, so their tests can wait for a processor for any time.
pure="^($(sed -n 's/^layer [0-4]: //p' tools/imports.txt | tr ' \n' '|')WireFormat|ClusterSimulator|ModelChecker)Tests\."

# These run one stage of the tests of a build, with further options. Each test is in exactly one.
tests_of_pure_modules() { unit_tests "$@" --parallel --filter "$pure"; }
tests_without_sockets() { unit_tests "$@" --parallel --skip "$pure|$outside"; }
tests_with_sockets() { unit_tests "$@" --no-parallel --filter "$outside"; }

# begin_unit_stages BUILD OPTION…: runs the tests that were linked. Those of the pure modules use the time in which the
# others wait, and go on until `finish_unit_stages BUILD`.
begin_unit_stages() {
    local name="$1 tests"
    begin pure when_idle once "$name of pure modules" tests_of_pure_modules "$@"
    stage "$name without sockets" "$test_advice" once "$name without sockets" tests_without_sockets "$@"
    stage "$name with sockets" "$test_advice" once "$name with sockets" tests_with_sockets "$@"
}
finish_unit_stages() { stage "$1 tests of pure modules" "$test_advice" finish pure; }
unit_stages() { begin_unit_stages "$1" && finish_unit_stages "$1"; }
