#!/usr/bin/env bash
# runs: alone
# Another package, which gets this one by a version tag, builds the examples of the libraries with both build systems.
# Each prints what its comments say. Processes of the last one find each other, and share their keys, also under 1,000
# callers on a slow disk.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
# shellcheck source=Tests/BlackBox/lib/tagged.sh
source "$root/Tests/BlackBox/lib/tagged.sh"

tag_copy
cp -r "$root/Tests/BlackBox/libraries" . || exit 1
sed -i "s#path: \"../toystore\"#$dependency#" libraries/Package.swift

# run_examples FOLDER
run_examples() {
    local source name
    for source in libraries/Sources/*-example; do
        name=${source##*/}
        [[ $name == shards-example ]] && continue
        timeout 60 "$1/$name" >output 2>&1 || fail "$name has failed" output
        diff <(sed -n 's#^ *print(.*  // ##p' "$source/main.swift") output || fail "$name (>) differs from its comments (<)"
    done
}
other=(--package-path libraries --scratch-path "$folder/other")
with_swift_build build "${other[@]}" >build.log 2>&1 || fail "the examples do not build with Swift Build" build.log
run_examples "$(with_swift_build build "${other[@]}" --show-bin-path)"
# Without the check, an example could import any module that another one has built.
(cd libraries && build debug --explicit-target-dependency-import-check error) >build.log 2>&1 ||
    fail "the examples do not build" build.log
programs=$folder/libraries/.build/debug
run_examples "$programs"

clang -shared -fPIC -o slow-syncs.so "$root/Tests/BlackBox/lib/slow-syncs.c" || fail "the slow disk does not compile"
for index in 1 2 3; do
    new_port
    ports[index]=$port
    mkfifo "input$index"
    SYNC_DELAY=$folder/delay$index LD_PRELOAD=$folder/slow-syncs.so stdbuf -oL "$programs/shards-example" "$port" "127.0.0.1:${ports[1]}" <"input$index" >"shard$index.log" 2>&1 &
    started+=("$!")
    exec {input}>"input$index"
    inputs[index]=$input
done
# answers INDEX LINE PATTERN
answers() { echo "$2" >&"${inputs[$1]}" && sleep 0.1 && grep -qE "$3" "shard$1.log"; }
for index in 1 2 3; do eventually answers "$index" any ' of 3$'; done
for key in {1..30}; do eventually answers 1 "key$key value$key" "^key$key = value$key at"; done
for key in {1..30}; do eventually answers 3 "key$key" "^key$key = value$key at"; done
owners=$(awk '/^key/ { print $5 }' shard3.log | sort -u | wc -l)
((owners == 3)) || fail "the keys have $owners owners" shard3.log

new_port
{ echo 'piped 1' && sleep 2 && echo piped; } | timeout 60 "$programs/shards-example" "$port" "127.0.0.1:${ports[1]}" >piped.log
[[ $(grep -c '^piped = 1 at .* of 4$' piped.log) == 2 ]] || fail "a line is lost that comes before the join" piped.log

eventually answers 1 left '^left = .* of 3$'
truncate -s 50 delay3
"$programs/callers" "127.0.0.1:$((ports[3] + 1))" >callers.log 2>&1 &
callers=$!
started+=("$callers")
while kill -0 "$callers" 2>/dev/null; do echo busy >&"${inputs[1]}" && sleep 0.5; done
wait "$callers" || fail "a call has failed" callers.log
eventually answers 1 calm '^calm = '
grep '^busy' shard1.log | grep -v ' of 3$' && fail "a busy member has dropped out of its group"
echo "a member has stayed in its group during $(<callers.log) calls"

kill_now "${started[1]}"
eventually answers 1 any '^any = .* of 2$'
SEEKER=$programs/seeker bash "$root/Tests/BlackBox/one-name.sh" || exit
echo "the examples of the libraries build in another package, and do what their comments say"
