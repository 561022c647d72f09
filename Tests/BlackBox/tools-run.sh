#!/usr/bin/env bash
# runs: ci
# tools/run shows one line in place of the compiler's output, unless the build fails. Its nodes end with it, also if
# nobody reads its output any more. With --sites, one site serves alone. A script stands in for the toolchain.
# shellcheck source=Tests/BlackBox/lib/namespace.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/namespace.sh"
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/secure.sh"
mkdir -p .build bin
ln -s "$root/tools" tools
ln -s "$(dirname "$node_program")" .build/debug
cat >bin/swift <<'END'
#!/usr/bin/env bash
[[ $1 == build ]] || exec echo "Swift version 6.2"
echo "$*" >>"${0%/*}/builds"
printf '%s\n' 'Building for debugging...' '[1/2] Compiling Ring Ring.swift' 'remark: nothing' ${ERROR:+"$ERROR"}
[[ -z ${ERROR-} ]]
END
chmod +x bin/swift
PATH=$folder/bin:$PATH

ERROR='Ring.swift:1:1: error: wrong' refused 1 'Ring.swift:1:1: error: wrong' timeout 60 tools/run --quick
grep -E 'Compiling|remark' out && fail "the error is among the rest of the compiler's output" out
grep -q Compiling .build/debug.log || fail "the log lacks the compiler's output"
grep -e '-c release' bin/builds && fail "--quick builds optimized programs"
ERROR='error: wrong' refused 1 'error: wrong' timeout 60 tools/run
grep -qe '-c release' bin/builds || fail "tools/run does not build optimized programs" bin/builds

# One of four object files exists.
printf '  "/b/toystore.product/Objects.LinkFileList":\n    tool: write-auxiliary-file\n    inputs: [%s]\n' \
    "\"$folder/a.o\",\"/b/b.o\",\"/b/c.o\",\"/b/d.o\"" >.build/debug.yaml
touch a.o
prints '^, 25 % of the files$' env programs=.build/debug bash -c 'source tools/lib/progress.sh; compiled_share toystore'

for signal in INT TERM HUP; do
    rm -f pipe && mkfifo pipe && : >run.log
    tee run.log <pipe >/dev/null &
    reader=$!
    env --default-signal=INT,HUP tools/run --quick --nodes 2 >pipe 2>&1 &
    script=$!
    started+=("$reader" "$script")
    says run 'Ctrl-C stops the nodes' 120
    mapfile -t nodes < <(cat toystore-data/*.pid)
    started+=("${nodes[@]}")
    kill_now "$reader"
    kill "-$signal" "$script"
    ends "$script" 60
    for node in "${nodes[@]}"; do [[ ! -e /proc/$node ]] || fail "a node outlives tools/run after SIG$signal"; done
done
prints '^1$' grep -c 'building toystore-node and toystore: ' run.log
prints '^1$' grep -c 'not optimized' run.log
grep -E 'Compiling|remark' run.log && fail "the compiler's output is shown" run.log

refused 2 usage tools/run --sites --nodes 4
: >run.log
tools/run --quick --sites >run.log 2>&1 &
script=$!
started+=("$script")
says run 'Ctrl-C stops the nodes' 120
mapfile -t nodes < <(cat toystore-data/sites/*.pid)
started+=("${nodes[@]}")
succeeds "$toystore" wait --members 6 --at-most 120s
prints ' 6 replicas' "$toystore" status
(($(grep -cE '^node([123] .* east|[456] .* west)$' out) == 6)) || fail "the nodes are not at two sites" out
kill_now "${nodes[@]:3}"
eventually "$toystore" put greeting hello
prints '^hello$' "$toystore" get greeting
echo "tools/run shows its progress, stops its nodes, and starts two sites"
