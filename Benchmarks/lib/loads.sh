# Loads from load.py. Sourced after cluster.sh, not run.
# shellcheck disable=SC2154 # cluster.sh has the variables.
require_packages python3 && cd "$folder" || exit
ulimit -n "$(ulimit -Hn)"
declare -A offsets=([rpc]=0 [http]=1 [redis]=2)
# The nodes that get the loads.
asked=(1 2 3)

# generate NAME INTERFACE OPERATION OPTION…: runs a load, and writes its figures to NAME.json.
generate() {
    local index targets=()
    for index in "${asked[@]}"; do targets+=($((ports[index] + offsets[$2]))); done
    python3 -B "$root/Benchmarks/lib/load.py" "$2" "$3" "${targets[@]}" "${@:4}" --pids "${pids[@]}" \
        >"$1.json" 2>"$1.log" || fail "a load has failed" "$1.log"
}

# succeeds NAME INTERFACE OPERATION OPTION…: runs a load, and returns whether all its requests have succeeded.
succeeds() { generate "$@" && jq -e '.done > 0 and .refused + .unknown == 0' "$1.json" >/dev/null; }

# figure NAME FILTER
figure() { jq "$2" "$1.json"; }
