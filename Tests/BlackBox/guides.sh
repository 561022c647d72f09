#!/usr/bin/env bash
# runs: ci
# The commands of the README and of the guides work as they are written, and print what these show. Each document has a
# network of its own, so its addresses and ports are free. guides/document.py describes the blocks and their markers.
#
#   guides.sh                       checks all documents
#   guides.sh --transcript FILE     prints what the commands of one document print now, without checking it
source "$(dirname "${BASH_SOURCE[0]}")/../../tools/lib/install.sh"
require_packages curl jq nodejs python3 python3-requests redis-tools || exit 1
bash -c 'source "$0" && require_aws_clients' "$(dirname "${BASH_SOURCE[0]}")/lib/tables.sh" || exit 1
source "$(dirname "${BASH_SOURCE[0]}")/lib/namespace.sh"
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
cd "$root" || exit 1

documents=(Modules/Guides/{OperatorsGuide,Security,Backups,DynamoDB,ApplicationGuide,Concepts,MovingFromRedis}.md README.md
    Modules/Guides/{HTTP,HTTPRecipes,Redis,RedisRecipes,AtomicRedis,Exports,CommandLine,Settings,Overload,Caches}.md
    Modules/Guides/{PartiQL,Streams,FirstSteps,Sites}.md)
options=()
[[ ${1-} == --transcript ]] && options=("$1") documents=("${2?which document?}")

# When the first process of a namespace for process IDs ends, so does everything that a document has started. That
# process is a shell, because it also has to collect orphans.
failed=0
for document in "${documents[@]}"; do
    # With more clusters at once, members answer so late that listings leave them out.
    while (($(jobs -pr | wc -l) >= 3)); do sleep 0.2; done
    unshare --net --mount --pid --mount-proc --kill-child bash -c '"$@"; exit' - \
        python3 -B Tests/BlackBox/guides/follow.py "$document" "$(dirname "$node_program")" \
        "$folder/${document##*/}" ${options[@]+"${options[@]}"} &
    started+=($!)
done
for pid in "${started[@]}"; do wait "$pid" || failed=1; done
started=()
exit "$failed"
