#!/usr/bin/env bash
# runs: always
# The examples in Markdown files are the code of tests, and their links and the Swift files that they name exist.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1

# files PATTERN: prints the repository's files with such a name.
files() {
    find . -name '.?*' -prune -o -name "$1" -print
}
mapfile -t documents < <(files '*.md')

# shown MARK: prints the documented code after `<!-- MARK -->`.
shown() {
    awk -v mark="$1" '
        $0 == "<!-- " mark " -->" { wanted = 1; next }
        wanted && /^```/ { if (inside) exit; inside = 1; next }
        inside { print }' "${documents[@]}"
}

# tested NAME: prints the code of a test between `// example: NAME` and `// end`, without its indentation.
tested() {
    cat Tests/*ExamplesTests/*.swift Modules/Adapters/Tests/*/*.swift | awk -v name="$1" '
        $1 == "//" && $2 == "example:" && $3 == name { inside = 1; next }
        inside && /^ *\/\/ end$/ { exit }
        inside { sub(/^        /, ""); print }'
}

failed=0
names=$(sed -n 's/^<!-- example: \(.*\) -->$/\1/p' "${documents[@]}")
[[ -n $names ]] || { echo "FAILED: there are no examples" >&2; exit 1; }
for name in $names; do
    if [[ -z $(tested "$name") ]]; then
        echo "FAILED: there is no test of the example $name" >&2
        failed=1
    elif ! diff <(shown "example: $name") <(tested "$name"); then
        echo "FAILED: the example $name (<) differs from the tested code (>)" >&2
        failed=1
    fi
done
for file in $(sed -n 's/^<!-- file: \(.*\) -->$/\1/p' "${documents[@]}"); do
    if ! diff <(shown "file: $file") "$file"; then
        echo "FAILED: the example (<) differs from $file (>)" >&2
        failed=1
    fi
done

# anchors FILE: prints the fragments by which the headings of a document can be linked.
anchors() {
    sed -n 's/^##* //p' "$1" | tr 'A-Z ' 'a-z-' | tr -cd 'a-z0-9\n-'
}

for document in "${documents[@]}"; do
    while IFS='#' read -r path fragment; do
        target=$(dirname "$document")/${path:-${document##*/}}
        if [[ ! -e $target ]] || { [[ -n $fragment ]] && ! grep -qix -e "$fragment" <(anchors "$target"); }; then
            echo "FAILED: $document links to $path${fragment:+#$fragment}, which does not exist" >&2
            failed=1
        fi
    done < <(grep -oP '(\]\(|<img src=")\K[^):"]*(?=[)"])' "$document" | sort -u)
done

# A name may begin with the last folders of its path. `Type+Aspect.swift` stands for any such file.
sources=$(files '*.swift' | sed 's/$/:/')
while IFS=: read -r document name; do
    if [[ $name != Type+Aspect.swift ]] && ! grep -qF "/$name:" <<<"$sources"; then
        echo "FAILED: $document names $name, which does not exist" >&2
        failed=1
    fi
done < <(grep -oP '`\K[\w+/-]+\.swift(?=`)' "${documents[@]}" | sort -u)
((failed)) || echo "the examples are tested, and the links and files exist"
exit "$failed"
