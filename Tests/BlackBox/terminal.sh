#!/usr/bin/env bash
# runs: release
# The command line in a real terminal: tables fit and have colours, and top gives the terminal back. The manual pages of
# a release are well formed, and its completions work.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
source "$root/tools/lib/packaging.sh"
require_packages tmux mandoc zsh fish || exit 1
start_cluster 1 1

# -- Tables, and top --

terminal() { tmux -u -f /dev/null -S "$folder/tmux" "$@"; }
trap 'terminal kill-server 2>/dev/null; clean_up' EXIT
terminal new-session -d -x 60 -y 30 "env -u NO_COLOR HISTFILE= PATH='$(dirname "$toystore"):$PATH' bash --norc"
enter() { terminal send-keys "$1" Enter; }
shows() { terminal capture-pane -peJ | grep -- "$1" || { terminal capture-pane -p && false; }; }
# is MODES: whether the alternate screen is on, and whether the cursor is visible.
is() { [[ $(terminal display-message -p '#{alternate_on}#{cursor_flag}') == "$1" ]]; }

enter 'toystore status; NO_COLOR=1 toystore status; echo end$?'
eventually shows end0
(($(shows $'\e\\[32mup' | wc -l) == 1)) || fail "the colours do not follow NO_COLOR"
(($(shows 'no room for .*VERSION' | wc -l) == 2)) || fail "the table is not fitted to 60 columns"

for key in q C-c; do
    # The trap keeps the shell from abandoning the line, and from resetting the modes itself.
    enter "clear; sh -c 'trap : INT; before=\$(stty -g); toystore top; [ \$before = \$(stty -g) ] && echo restored\$?'"
    eventually shows GETS/S
    is 10 || fail "top does not use the alternate screen"
    terminal send-keys "$key"
    eventually shows restored0
    is 01 || fail "top has not restored the screen after $key"
done

# -- A node's first words --

new_port
for action in 'has created' 'continues in'; do
    enter "clear; cd '$folder' && toystore-node --port $port --data-dir welcome --cluster \"Ann's\"; echo ended\$?"
    eventually shows 'Stop: *Ctrl-C'
    succeeds shows "Toystore [0-9.]* $action the cluster \"Ann's\"; its data is in $folder/welcome"
    succeeds eval "$(shows 'Store a value' | sed 's/.*value: *//') -f"
    eval "words=($(shows 'Add a node' | sed 's/.*node: *//'))"
    [[ ${words[*]} == "toystore-node --port $((port + 10)) --seed 127.0.0.1:$port --cluster Ann's" ]] ||
        fail "the command for a second node is: ${words[*]}"
    terminal send-keys C-c
    eventually shows ended0
done

# -- Manual pages, and completions --

ln -s "$(cd "$(dirname "$node_program")" && pwd)" "$folder/bin"
add_manuals "$folder" 2026-01-31 || fail "the manual pages cannot be made"
share=$folder/share
mandoc -T lint -W warning "$share"/man/man1/*.1 >"$folder/lint.log" 2>&1 || fail "a manual page is malformed" "$folder/lint.log"
page=$(mandoc -T ascii "$share/man/man1/toystore-put.1" | sed 's/.\x08//g')
for option in $("$toystore" put --help | grep -oE -- '^  --[a-z-]+'); do
    grep -qE -- "^ +$option( [a-z:[]+]?)?( |$)" <<<"$page" || fail "the page of put lacks $option"
done

completed=$(bash -c 'source "$1"; COMP_WORDS=(toystore put --if-a) COMP_CWORD=2 COMP_LINE="toystore put --if-a" COMP_POINT=19
    _toystore toystore --if-a put 2>/dev/null; echo "${COMPREPLY[*]}"' - "$share/bash-completion/completions/toystore")
[[ $completed == --if-absent ]] || fail "bash completes --if-a to: $completed"
completed=$(HOME=$folder PATH=$folder/bin:$PATH fish --no-config \
    -c "source $share/fish/vendor_completions.d/toystore.fish; complete -C 'toystore sta'")
[[ $completed == status* ]] || fail "fish completes sta to: $completed"
enter "clear; PS1='zsh> ' zsh -f"
eventually shows 'zsh>'
enter "fpath+=($share/zsh/site-functions); autoload compinit; compinit -uD; echo loaded\$?"
eventually shows loaded0
terminal send-keys 'toystore quar' Tab
eventually shows 'toystore quarantine'
echo "tables fit a terminal, top restores it, and $(ls "$share/man/man1" | wc -l) manual pages and the completions of three shells work"
