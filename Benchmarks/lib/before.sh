# A second cluster, of the programs in BEFORE, and the flags of both. Sourced after cluster.sh, not run.
# shellcheck disable=SC2154,SC2034 # cluster.sh has the variables, and the caller reads `node_flags`.
read -ra node_flags <<<"${NODE_FLAGS-}"
read -ra before_flags <<<"${BEFORE_FLAGS-}"
if [[ -n ${BEFORE-} ]]; then
    [[ -x $BEFORE/toystore-node ]] || fail "there is no $BEFORE/toystore-node: set BEFORE to a folder with programs"
    BEFORE=$(realpath "$BEFORE")
fi
for index in 11 12 13; do
    new_port
    ports[index]=$port
done

# start_before COUNT: starts that cluster, if BEFORE is set. Its nodes have the numbers from 11 on.
start_before() {
    [[ -n ${BEFORE-} ]] || return 0
    local index seeds=() node_program=$BEFORE/toystore-node
    if (($1 > 1)); then
        seeds=(--expect "$1")
        for ((index = 11; index < 11 + $1; index++)); do seeds+=(--seed "127.0.0.1:${ports[index]}"); done
    fi
    for ((index = 11; index < 11 + $1; index++)); do start_node "$index" "${before_flags[@]}"; done
    for ((index = 11; index < 11 + $1; index++)); do
        until grep -q '^ready ' "$folder/n$index.log"; do keep_waiting 0.05; done
    done
    TOYSTORE_NODE=127.0.0.1:${ports[11]} eventually "$PROGRAMS/toystore" status --check
}
