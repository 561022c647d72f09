# shellcheck shell=bash disable=SC2154
# Builds for tools/run, tools/demo and tools/teardown, with one line in place of the compiler's output. Sourced, not run.
# shellcheck source=tools/lib/cluster.sh
source "$(dirname "${BASH_SOURCE[0]}")/cluster.sh"

# build_quietly ROOT BUILD PRODUCT…: builds these programs into the folder `programs`. If that fails, it prints the
# compiler's errors, and ends the script.
build_quietly() {
    local begun=$SECONDS names="${*:3}" log
    programs=$1/${built[$2]} names=${names// / and }
    log=$programs.log
    mkdir -p "${programs%/*}" || exit 1
    if ! (cd "$1" && build_programs "${@:2}") 2>&1 | tee "$log" | show_progress "building $names" "${@:3}"; then
        grep -vE '^(\[[0-9]+/[0-9]+\] |remark: )' "$log" | tail -n 40 >&2
        echo "$names could not be built; all of the compiler's output is in $log" >&2
        exit 1
    fi
    ((SECONDS - begun <= 10)) || say "built $names in $(clock $((SECONDS - begun)))"
}

# show_progress TITLE PRODUCT…: reads SwiftPM's output. On a terminal, it rewrites a line each second; otherwise, it
# prints one each minute.
show_progress() {
    local line step=planning begun=$SECONDS due=$SECONDS text
    while read -rt 1 line || (($? > 128)); do
        case $line in
        Fetching* | Computing* | Creating*) step='fetching dependencies' ;;
        *'Another instance of SwiftPM'*) step='waiting for another build' ;;
        *'] Compiling '* | 'Building for '*) step=compiling ;;
        *'] Linking '*) step=linking ;;
        esac
        ((SECONDS >= due)) || continue
        text="$1: $step$([[ $step == compiling ]] && compiled_share "${@:2}"), $(clock $((SECONDS - begun)))"
        if [[ -t 1 ]]; then
            # The terminal cuts the line instead of wrapping it.
            printf '\r\033[?7l%s\033[?7h\033[K' "$(bold '==') $text"
            due=$((SECONDS + 1))
        else
            say "$text"
            due=$((SECONDS + 60))
        fi
    done
    [[ ! -t 1 ]] || printf '\r\033[K'
}

# compiled_share PRODUCT…: prints how many of the object files of these programs exist, unless all do. SwiftPM's own
# counter is of no use, because its total grows until the end.
compiled_share() {
    local object products="$*" all=0 present=0
    while read -r object; do
        ((++all))
        [[ ! -e $object ]] || ((++present))
    done < <(grep -shA 2 -E "/(${products// /|})\.product/Objects.LinkFileList\":" "$programs.yaml" |
        grep -oE '/[^"]*\.o"' | tr -d '"' | sort -u)
    ((present == all)) || printf ', %d %% of the files' $((100 * present / all))
}

# clock SECONDS: prints minutes and seconds.
clock() { printf '%d:%02d' $(($1 / 60)) $(($1 % 60)); }
