# The parts of a release besides its programs. Sourced, not run.
packaging_tools=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)

# add_service_files RELEASE: adds the files for systemd, supervisord and containers to a folder.
add_service_files() {
    cp -R "$packaging_tools"/lib/release/toystore-node.{service,conf} "$packaging_tools/container" "$1" || return
    install -D -t "$1/share/toystore" "$packaging_tools/lib/release/with-atomic-port" || return
    # The template is derived from the unit, so that both have the same protections.
    sed -E -e 's#(/var/lib/(private/)?|StateDirectory=)toystore$#&-%i#; s#toystore-node\.env#toystore-node-%i.env#' \
        -e 's#^Description=.*#& %i#' "$1/toystore-node.service" >"$1/toystore-node@.service"
}

# add_manuals RELEASE DATE: adds manual pages and shell completions for the programs in RELEASE/bin to RELEASE/share.
# The programs describe themselves. The date is like 2026-01-31.
add_manuals() {
    local bin=$1/bin share=$1/share date=$2 version program verb verbs
    version=$("$bin/toystore" --version) || return
    mkdir -p "$share"/{man/man1,bash-completion/completions,zsh/site-functions,fish/vendor_completions.d}
    for program in toystore toystore-node; do
        "$bin/$program" --generate-completion-script bash >"$share/bash-completion/completions/$program" &&
            "$bin/$program" --generate-completion-script zsh >"$share/zsh/site-functions/_$program" &&
            "$bin/$program" --generate-completion-script fish >"$share/fish/vendor_completions.d/$program.fish" || return
    done
    verbs=$("$bin/toystore" --help | awk '/^[A-Z]/ { listed = /SUBCOMMANDS:$/ } listed && /^  [a-z]/ { print $1 }')
    add_manual "toystore-node $(printf 'toystore-%s ' $verbs)" toystore && add_manual toystore toystore-node || return
    [[ ! -x $bin/toystore-bench ]] || add_manual toystore toystore-bench || return
    for verb in $verbs; do
        add_manual toystore toystore "$verb" || return
    done
}

# add_manual RELATED PROGRAM [VERB]: writes one page for add_manuals, whose variables it uses.
add_manual() {
    local command=${*:2}
    COLUMNS=10000 "$bin/$2" "${@:3}" --help |
        LC_ALL=C awk -v command="$command" -v version="$version" -v date="$date" -v related="$1" \
            -f "$packaging_tools/lib/manual.awk" >"$share/man/man1/${command// /-}.1"
}
