"""Follows documents one after the other, on one machine and in one folder: in_order.py PROGRAMS FOLDER DOCUMENT….

Besides typing the commands, the reader does only what these phrases in the prose say, at the place where they stand:

    stop the nodes of, stop any nodes of, with Ctrl-C   presses Ctrl-C wherever a command keeps running
    with `kill …`                                       types that, and waits until the processes have ended
    delete `toystore-data`                              removes that folder
    open a new terminal                                 takes a new shell, without the variables and jobs of the last
    run `export …`, run `unset …`                       types that

Ctrl-C does not reach a node in the background, so a document has to say how to stop those that it starts.
"""

import re
import sys
from pathlib import Path

from document import Command, Mistake, commands
from follow import PATIENCE_SECONDS, check
from machines import RedisTerminal
from terminals import Desktop

# The first alternative skips blocks and comments.
PHRASE = re.compile(
    r"""^```.*?^```$ | <!--.*?-->
    | (?P<interrupt> stop\s+(?:the|any)\s+nodes\s+of | with\s+Ctrl-C )
    | with\s+`kill\s+(?P<kill> [^`]+ )`
    | delete\s+`(?P<delete> toystore-data )`
    | (?P<shell> open\s+a\s+new\s+terminal )
    | run\s+`(?P<type> (?:export|unset)\s[^`]+ )`""",
    re.VERBOSE | re.IGNORECASE | re.MULTILINE | re.DOTALL,
)
COMMAND_LINES = {
    # An interactive shell forgets a job that has ended at its next prompt. This one needs `jobs` for that.
    "kill": 'jobs >/dev/null; set -- {}; kill "$@" && {{ wait "$@" 2>/dev/null; true; }}',
    "delete": "rm -rf {}",
    "type": "{}",
}


def obey(phrase: re.Match[str], line: int, desktop: Desktop) -> None:
    kind = phrase.lastgroup
    if kind == "shell":
        desktop.open_shell()
    elif kind in COMMAND_LINES:
        text = COMMAND_LINES[kind].format(" ".join(phrase[kind].split()))
        check(Command(line, [""], text, set()), "", desktop, is_transcript=False)
    elif not desktop.interrupt(PATIENCE_SECONDS):
        raise Mistake(line, "a command does not end after Ctrl-C")


def follow(document: Path, desktop: Desktop) -> None:
    text = document.read_text()
    typed = [(command.line, command) for command in commands(text)]
    if not typed:
        raise Mistake(1, "there are no commands")
    phrases = [(text.count("\n", 0, each.start()) + 1, each) for each in PHRASE.finditer(text) if each.lastgroup]
    machines = {"": desktop}
    for line, step in sorted(typed + phrases, key=lambda pair: pair[0]):
        if not isinstance(step, Command):
            obey(step, line, desktop)
            continue
        for name in step.machines:
            if name not in machines:
                machines[name] = RedisTerminal(name)
            check(step, name, machines[name], is_transcript=False)
    print(f"{document}: {len(typed)} commands print what it shows", flush=True)


if __name__ == "__main__":
    desktop = Desktop(Path(sys.argv[2]), Path(sys.argv[1]).resolve())
    for document in sys.argv[3:]:
        try:
            follow(Path(document), desktop)
        except Mistake as mistake:
            sys.exit(f"FAILED: {document}:{mistake}")
