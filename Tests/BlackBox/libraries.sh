#!/usr/bin/env bash
# runs: alone
# Another package, which gets this one by a git URL, builds the examples of the libraries. Each prints what its comments
# say, and three processes of the last one find each other, and share their keys.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
source "$root/tools/lib/builds.sh"

mkdir "$folder/toystore" && cd "$folder" || exit 1
git -C "$root" ls-files -z --cached --others --exclude-standard |
    tar -c -C "$root" --null --ignore-failed-read -T - | tar -x -C toystore || fail "the checkout cannot be copied"
(cd toystore && git init -qb main && git add . && git -c user.name=test -c user.email=test@example.org commit -qm test) ||
    fail "the copy cannot be committed"
cp -r "$root/Tests/BlackBox/libraries" . || exit 1
sed -i "s#path: \"../toystore\"#url: \"file://$folder/toystore\", branch: \"main\"#" libraries/Package.swift
# Without the check, an example could import any module that another one has built.
(cd libraries && build debug --explicit-target-dependency-import-check error) >build.log 2>&1 ||
    fail "the examples do not build" build.log
programs=libraries/.build/debug

for source in libraries/Sources/*; do
    name=${source##*/}
    [[ $name == shards-example ]] && continue
    timeout 60 "$programs/$name" >output 2>&1 || fail "$name has failed" output
    diff <(sed -n 's#^ *print(.*  // ##p' "$source/main.swift") output || fail "$name (>) differs from its comments (<)"
done

for index in 1 2 3; do
    new_port
    ports[index]=$port
    mkfifo "input$index"
    stdbuf -oL "$programs/shards-example" "$port" "127.0.0.1:${ports[1]}" <"input$index" >"shard$index.log" 2>&1 &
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

kill_now "${started[1]}"
eventually answers 1 any '^any = .* of 2$'
echo "the examples of the libraries build in another package, and do what their comments say"
