"""Types the commands of a document, and checks their output: follow.py DOCUMENT PROGRAMS FOLDER [--transcript]."""

import sys
import textwrap
import time
from pathlib import Path

from document import Command, Mistake, commands
from machines import Machine, RedisTerminal, Server, Workstation

PATIENCE_SECONDS = 120


def outcome(command, machine, patience):
    """Runs a command as its options say, and returns its last exit status and output."""
    keeps_running = "keeps running" in command.options
    is_polled = keeps_running or "repeated" in command.options
    status, output = (machine.start if keeps_running else machine.run)(command.text, PATIENCE_SECONDS)
    deadline = time.monotonic() + patience
    while is_polled and status is not None and not command.accepts(status, output) and time.monotonic() < deadline:
        time.sleep(0.25)
        status, output = (0, machine.output()) if keeps_running else machine.run(command.text, PATIENCE_SECONDS)
    return status, output


def check(command: Command, name: str, machine: Machine | RedisTerminal, is_transcript: bool) -> None:
    """Runs a command at the machine with this name, and raises a Mistake unless it prints what the document shows."""
    status, output = outcome(command, machine, 15 if is_transcript else PATIENCE_SECONDS)
    if status is None:
        raise Mistake(command.line, f"{name}$ {command.text}\ndoes not end. So far, it has printed:\n{output}")
    if is_transcript:
        remark = "" if command.accepts(status, output) else f"    # line {command.line} differs"
        print(f"{name}$ {command.text}{remark}\n{output}".rstrip(), flush=True)
    elif not command.accepts(status, output):
        shown, printed = (textwrap.indent(text, "    ") for text in ("\n".join(command.shown), output))
        difference = f"should print\n{shown}\nbut ends with {status} after\n{printed}"
        raise Mistake(command.line, f"{name}$ {command.text}\n{difference}")


def follow(document, programs, folder, is_transcript):
    folder.mkdir()
    machines = {}
    steps = commands(document.read_text())
    if not steps:
        raise Mistake(1, "there are no commands")
    is_installed = not any("tools/run" in command.text for command in steps)
    for command in steps:
        for name in command.machines:
            if name not in machines and ":" in name:
                machines[name] = RedisTerminal(name)
            elif name not in machines:
                machines[name] = Server(name, folder, programs) if name else Workstation(folder, programs, is_installed)
            check(command, name, machines[name], is_transcript)
    if not is_transcript:
        print(f"{document}: {len(steps)} commands print what it shows")


if __name__ == "__main__":
    try:
        follow(Path(sys.argv[1]), Path(sys.argv[2]).resolve(), Path(sys.argv[3]), "--transcript" in sys.argv)
    except Mistake as mistake:
        sys.exit(f"FAILED: {sys.argv[1]}:{mistake}")
