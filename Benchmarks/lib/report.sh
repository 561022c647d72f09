# A table in which each figure stands beside its reference. Sourced after cluster.sh, not run.
# shellcheck disable=SC2154 # The caller sets `lib` to this folder.

report_head() {
    echo "| figure | measured | compared with | measured | ratio |"
    echo "|---|---|---|---|---|"
}

# report TITLE FIGURE REFERENCE FIGURE: prints a row. The figures are expressions of jq.
report() {
    jq -nr -L "$lib" --arg title "$1" --arg reference "$3" 'include "figures"; '"[($2), ($4)]"' as [$own, $other]
        | [$title, ($own | rounded(10)), $reference, ($other | rounded(10)),
            if $other > 0 then $own / $other | rounded(100) else "" end]
        | "| \(join(" | ")) |"' || fail "a figure is missing: $1"
}
