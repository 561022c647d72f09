# shellcheck shell=bash disable=SC2034
# The black-box scripts and the optimized simulator, as tools/test and .ci/run run them. Sourced in the root, not run.

# One optimized build for all scripts, in place of two. Only those for a release build the programs as they ship.
export SHARED_BUILD=1
source tools/lib/builds.sh
source tools/lib/stages.sh

script_advice="The last script above has failed."
seed_advice="See above for the seed and the rule; toystore-sim run --seed prints the story."
# Only the scripts whose names contain this are run.
filter=

# Prints the files that differ from the upstream branch, or from the last commit if there is no such branch.
changed_files() {
    local base
    base=$(git merge-base HEAD '@{upstream}' 2>/dev/null) || base=HEAD
    git diff --name-only --no-renames "$base" && git ls-files --others --exclude-standard
}

# blackbox KIND…: runs the scripts with the line `# runs: KIND`; Tests/README.md has the kinds.
blackbox() {
    local kind script own begun
    for kind in "$@"; do
        for script in Tests/BlackBox/*.sh; do
            own=$(sed -n 's/^# runs: //p' "$script")
            [[ ${own:-in-turn} == "$kind" && ${script##*/} == *"$filter"* ]] || continue
            # Another lane may have taken it.
            [[ -z ${lane-} ]] || mkdir "$logs/${script##*/}" 2>/dev/null || continue
            echo "-- $script"
            begun=$SECONDS
            attempt "$script" bash "$script" || return
            echo "   $((SECONDS - begun)) s"
        done
    done
}

# in_lane NUMBER KIND: runs the scripts of this kind that no other lane has begun, with ports of its own.
in_lane() {
    lane=$1 FIRST_PORT=$((6000 + 4000 * $1)) blackbox "$2"
}

# in_lanes KIND…: runs a lane for each argument, all at the same time.
in_lanes() {
    local number
    for ((number = 2; number <= $#; number++)); do begin "lane$number" in_lane "$number" "${!number}"; done
    in_lane 1 "$1" || return
    for ((number = 2; number <= $#; number++)); do finish "lane$number" || return; done
}

# soak OPTION…: runs the same seeds every time; use `toystore-sim soak` to try fresh ones.
soak() {
    attempt "toystore-sim soak --first-seed 1 $*" \
        "$simulator" soak --first-seed 1 "$@" --jobs "$(nproc)" --failures "$logs/seeds"
}

# Whole clusters in simulated time. A debug build would take about twenty times as long.
simulation() {
    build_simulator || return
    soak --runs 75 || return
    soak --runs 10 --listing true || return
    soak --runs 10 --feeds true || return
    soak --runs 10 --atomic true || return
    soak --runs 10 --groups true || return
    soak --runs 10 --tables true || return
    soak --runs 4 --archive true --seconds 30 || return
    soak --runs 10 --cache true --seconds 5 || return
    blackbox simulation
}

some_planted_bugs() {
    local bugs
    bash Tests/BlackBox/planted-bugs.sh --sample "$(git rev-parse HEAD)" || return
    # A change can hide a bug that is planted beside it.
    mapfile -t bugs < <(changed_files | grep '^Modules/.*\.swift$' |
        xargs -r grep -sohP 'PlantedBug\.\K\w+(?=\.isPlanted)' | sort -u)
    ((${#bugs[@]} == 0)) || bash Tests/BlackBox/planted-bugs.sh "${bugs[@]}"
}
