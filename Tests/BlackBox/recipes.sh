#!/usr/bin/env bash
# runs: release
# The recipes for Python and JavaScript, as their guide has them, stay right if responses are lost, keys have siblings
# and feeds break off. guides.sh runs the guide's own examples.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
require_packages curl nodejs python3-requests || exit 1
start_cluster 1 0
PATH=$(cd "$(dirname "$toystore")" && pwd):$PATH
cd "$folder" && cp "$root"/Tests/BlackBox/recipes/*.{py,mjs} . || exit 1
awk '/^END$/ { file = "" } file { print >file } /^\$ cat >/ { file = substr($3, 2) }' "$root/Modules/Guides/HTTPRecipes.md"
timeout 120 /usr/bin/python3 check.py "$(url 1)" || fail "a recipe is wrong"
echo "the recipes stay right with lost responses, siblings and gaps"
