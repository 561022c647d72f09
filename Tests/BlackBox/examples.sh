#!/usr/bin/env bash
# runs: always
# Each Swift example of the user docs is code that is compiled as in another package. The links of all Markdown files,
# and the Swift files that they name, exist. The line before an example says where its code is:
#
#   <!-- example: NAME -->     in a test, between `// example: NAME` and `// end`
#   <!-- file: PATH -->        it is that file
#   <!-- manifest: PATH -->    it is a part of the manifest in that file, but for its layout and comments
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1

# files PATTERN: prints the repository's files with such a name.
files() {
    find . -name '.?*' -prune -o -name "$1" -print
}
mapfile -t documents < <(files '*.md')

products=$(grep -oP 'library\((name: )?"\K\w+' Package.swift)
user_docs="^\./(README\.md|Modules/(Guides/|Adapters/README\.md|.*/(${products//$'\n'/|})\.docc/))"
mapfile -t tests < <(find Tests/*ExamplesTests Modules/Adapters/Tests -name '*.swift')

failed=0
complain() {
    echo "FAILED: $*" >&2
    failed=1
}

# shown DOCUMENT LINE: prints the code of the block that begins in this line.
shown() { awk -v first="$2" 'NR > first { if (/^```/) exit; print }' "$1"; }

# tested NAME: prints the code of a test between `// example: NAME` and `// end`, without its indentation.
tested() {
    awk -v name="$1" '
        $1 == "//" && $2 == "example:" && $3 == name { column = index($0, "/"); next }
        column && /^ *\/\/ end$/ { exit }
        column { print substr($0, column) }' "${tests[@]}"
}

# Leaves out the layout and the comments of a manifest.
bare() { sed 's# // .*##' | tr -d ' ,\n'; }

examples=$(awk '
    previous ~ /^<!-- (example|file|manifest): / { split(previous, words); print FILENAME, FNR, words[2], words[3] }
    previous !~ /^<!-- (example|file|manifest): / && /^[ >]*```+ *[Ss]wift/ { print FILENAME, FNR }
    { previous = $0 }' "${documents[@]}")
[[ -n $examples ]] || complain "there are no examples"
while read -r document line kind name; do
    case $kind in
    example:) diff <(shown "$document" "$line") <(tested "$name") ;;
    file:) diff <(shown "$document" "$line") "$name" ;;
    manifest:) [[ $(bare <"$name") == *"$(shown "$document" "$line" | bare)"* ]] ;;
    *) [[ ! $document =~ $user_docs ]] || complain "$document:$line: the example has no marker; see examples.sh" ;;
    esac || complain "$document:$line: the example (<) differs from the code of $name (>)"
done <<<"$examples"

# The tests of the examples get what another package can: products, and their public declarations.
for target in Tests/*ExamplesTests; do
    entry=$(tr -d '\n' <Package.swift | grep -oP "name: \"${target##*/}\",\K.*?swiftSettings")
    [[ $entry == *"packageAccess: false"* ]] || complain "$target has package access"
    grep -rn @testable "$target" && complain "$target has testable imports"
    for module in $({ grep -oP '"\K\w+(?=")' <<<"$entry" && grep -rhoP '\bimport (\w+ )?\K\w+' "$target"; } | sort -u); do
        compgen -G "Modules/*/$module" >/dev/null && ! grep -qx "$module" <<<"$products" &&
            complain "$target uses $module, which is not a product"
    done
done

# anchors FILE: prints the fragments by which the headings of a document can be linked.
anchors() {
    sed -n 's/^##* //p' "$1" | tr 'A-Z ' 'a-z-' | tr -cd 'a-z0-9\n-'
}

for document in "${documents[@]}"; do
    while IFS='#' read -r path fragment; do
        target=$(dirname "$document")/${path:-${document##*/}}
        if [[ ! -e $target ]] || { [[ -n $fragment ]] && ! grep -qix -e "$fragment" <(anchors "$target"); }; then
            complain "$document links to $path${fragment:+#$fragment}, which does not exist"
        fi
    done < <(grep -oP '(\]\(|<img src=")\K[^):"]*(?=[)"])' "$document" | sort -u)
done

# A name may begin with the last folders of its path. `Type+Aspect.swift` stands for any such file.
sources=$(files '*.swift' | sed 's/$/:/')
while IFS=: read -r document name; do
    if [[ $name != Type+Aspect.swift ]] && ! grep -qF "/$name:" <<<"$sources"; then
        complain "$document names $name, which does not exist"
    fi
done < <(grep -oP '`\K[\w+/-]+\.swift(?=`)' "${documents[@]}" | sort -u)
((failed)) || echo "the examples are tested, and the links and files exist"
exit "$failed"
