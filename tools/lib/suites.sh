# shellcheck shell=bash disable=SC2034
# What tools/test and .ci/run share: the black-box scripts, the simulator, and the stages of CI. Sourced in the root.
source tools/lib/builds.sh
source tools/lib/stages.sh
source tools/lib/unit-tests.sh

refuses_warnings=1
build_advice="See the compiler's errors above; warnings are errors."
script_advice="The last script above has failed."
seed_advice="See above for the seed and the rule; toystore-sim run --seed prints the story."

# Prints the files that differ from the upstream branch, or from the last commit if there is no such branch.
changed_files() {
    local base
    base=$(git merge-base HEAD '@{upstream}' 2>/dev/null) || base=HEAD
    git diff --name-only --no-renames "$base" && git ls-files --others --exclude-standard
}

# scripts KIND: prints the scripts with the line `# runs: KIND`; Tests/README.md has the kinds.
scripts() { grep -lxE "# runs: ($1)" Tests/BlackBox/*.sh; }

# script_checksum SCRIPT: prints a checksum of a script, and of the others that it names.
script_checksum() {
    { cat "$1" && grep -oE '[a-z0-9.-]+\.sh' "$1" | (cd Tests/BlackBox && xargs -r cat 2>/dev/null); } | cksum
}

# run_scripts BUILD SCRIPT…: runs these scripts in turn, with the programs of this build.
run_scripts() {
    local script begun
    for script in "${@:2}"; do
        if [[ -n ${lane-} ]] && ! mkdir "$logs/${script##*/}" 2>/dev/null; then
            # Another lane has taken it.
            [[ -d $logs/${script##*/} ]] && continue
            echo "cannot write to $logs" >&2
            return 1
        fi
        echo "-- $script"
        begun=$SECONDS
        checksum=$(script_checksum "$script") once "PROGRAMS=\$PWD/${built[$1]} bash $script" \
            env "PROGRAMS=$PWD/${built[$1]}" bash "$script" </dev/null || return
        echo "   $((SECONDS - begun)) s"
        echo "${script##*/} $((SECONDS - begun)) s" >>"$logs/times"
    done
}

slowest_scripts() {
    echo "== the slowest scripts: $(sort -rnk 2 "$logs/times" | head -n 12 | paste -sd , | sed 's/,/, /g')"
}

# in_lane NUMBER BUILD SCRIPT…: runs those that no other lane has begun, with ports of its own.
in_lane() {
    lane=$1 FIRST_PORT=$((6000 + 4000 * $1)) run_scripts "${@:2}"
}

longest_scripts='/teardown-seeds\.sh$'

# in_lanes COUNT BUILD KIND: runs the scripts of a kind, so many at a time.
in_lanes() {
    local number all
    # The longest begin first. The others have a fixed order that separates similar scripts, whose loads would add up.
    mapfile -t all < <(scripts "$3" | grep -E "$longest_scripts"; scripts "$3" | sort -R --random-source <(yes))
    for ((number = 2; number <= $1; number++)); do begin "lane$number" in_lane "$number" "$2" "${all[@]}"; done
    in_lane 1 "$2" "${all[@]}" || return
    for ((number = 2; number <= $1; number++)); do finish "lane$number" || return; done
}

# soak PROGRAM OPTION…: runs the same seeds every time; use `toystore-sim soak` to try fresh ones.
soak() {
    once "$1 soak --first-seed 1 ${*:2}" "$1" soak --first-seed 1 "${@:2}" --jobs "$(nproc)" --failures "$logs/failed"
}

# Whole clusters in simulated time. A debug build would take about twenty times as long.
simulation() {
    # If `begin_simulator` is not done, SwiftPM waits for it.
    build_programs planted toystore-sim && simulator_targets | build_tests planted || return
    once "tests of the simulators" unit_tests planted --parallel || return
    soak "$simulator" --runs 75 || return
    soak "$simulator" --runs 10 --races true --faults none || return
    soak "$simulator" --runs 10 --listing true || return
    soak "$simulator" --runs 10 --feeds true || return
    soak "$simulator" --runs 10 --atomic true || return
    soak "$simulator" --runs 10 --groups true || return
    soak "$simulator" --runs 10 --tables true || return
    soak "$simulator" --runs 4 --archive true --seconds 30 || return
    soak "$simulator" --runs 10 --cache true --seconds 5 || return
    once "$simulator scripts" "$simulator" scripts --jobs "$(nproc)"
}

some_planted_bugs() {
    local bugs
    tools/planted-bugs --sample "$(git rev-parse HEAD)" || return
    # A change can hide a bug that is planted beside it.
    mapfile -t bugs < <(changed_files | grep '^Modules/.*\.swift$' |
        xargs -r grep -sohP 'PlantedBug\.\K\w+(?=\.isPlanted)' | sort -u)
    ((${#bugs[@]} == 0)) || tools/planted-bugs "${bugs[@]}"
}

build_with_tls() {
    TEST_TARGETS=$({ tls_targets && verification_targets; } | xargs) \
        build tls --build-tests --explicit-target-dependency-import-check error
}

# Builds the optimized simulator with the time that other stages leave.
begin_simulator() { begin simulator when_idle build_programs planted toystore-sim; }

# ci_stages PATTERN: what .ci/run adds to tools/test, apart from the planted bugs. It follows `begin_simulator`. The
# pattern selects the tests that are repeated with TLS. The scripts mostly wait, so all that only computes ends later.
ci_stages() {
    essential_stage "build with TLS" "$build_advice" build_with_tls
    begin_unit_stages tls --skip "$(tests_of_tls_targets)"
    stage "tests with TLS" "$test_advice" once "tests with TLS" unit_tests tls --no-parallel --filter "$1"
    begin simulation when_idle simulation
    stage "scripts of CI" "$script_advice" in_lanes 2 tls ci
    essential_stage "build of the simulator" "$build_advice" finish simulator
    finish_unit_stages tls
    stage "simulation" "$seed_advice" finish simulation
}
