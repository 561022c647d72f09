"""The commands in a Markdown document, and the output that it shows for them.

Commands are in blocks of the type `console`. A prompt names the machines on which a command runs, as in `n1,n2$`; a
bare `$` is the reader's own machine. A command continues after a backslash, and to the end of a here-document. The
other lines are its output, in which `…` stands for any text, or for any lines if it is alone. Spacing is ignored. A
command must succeed, and print nothing but what is shown. After a prompt of redis-cli, such as `127.0.0.1:7402>`, a
command is typed into that program, which keeps one connection for each address.

Each block is run, unless the line before it is `<!-- not run: REASON -->`. `<!-- run: OPTION, … -->` changes how:

    samples         the numbers in the output are samples, and so are their units, IDs and tokens
    repeated        each command is repeated until it prints what is shown
    keeps running   the command does not end; the reader opens another terminal once it has printed what is shown
"""

import re
from dataclasses import dataclass, field

OPTIONS = {"samples", "repeated", "keeps running"}
SAMPLE = re.compile(r"[\w-]{30,}|\b[0-9a-f]{8,}\b|\d+(?:[.,\s]\d+)*(?: (?:[KMG]?i?B|[µm]?s|min)\b)?")


class Mistake(Exception):
    """Something in a document that cannot be followed, or that is not true."""

    def __init__(self, line, text):
        super().__init__(f"{line}: {text}")


@dataclass
class Command:
    line: int
    machines: list
    text: str
    options: set
    shown: list = field(default_factory=list)

    def is_complete(self):
        opening = re.search(r"<<'?(\w+)", self.text)
        return self.text.endswith("\n" + opening[1]) if opening else not self.text.endswith("\\")

    def accepts(self, status, output):
        """Returns whether the exit status and the output are what the document shows."""
        pattern = "".join(
            r"(?:.*\n)*" if line == "…" else ".*".join(map(re.escape, line.split("…"))) + r"\n"
            for line in self._normalized(self.shown)
        )
        actual = "".join(line + "\n" for line in self._normalized(output.splitlines()))
        return status == 0 and bool(re.fullmatch(pattern, actual))

    def _normalized(self, lines):
        if "samples" in self.options:
            lines = [SAMPLE.sub("0", line) for line in lines]
        return [" ".join(line.split()) for line in lines if line.strip()]


def commands(text):
    """Returns the commands of a document that are to be run, in order."""
    found = []
    for block in re.finditer(r"^(?:<!-- (.*) -->\n)?```(\w*)\n((?:.*\n)*?)```$", text, re.MULTILINE):
        marker, language, body = block[1] or "run:", block[2], block[3]
        first = text.count("\n", 0, block.start(3)) + 1
        if language in ("sh", "bash", "shell"):
            raise Mistake(first, "commands belong into a block of the type console, so that they are run")
        if language != "console" or re.fullmatch("not run: .+", marker):
            continue
        options = {option.strip() for option in marker.removeprefix("run:").split(",")} - {""}
        if not options <= OPTIONS:
            raise Mistake(first, f'the marker "{marker}" is not known')
        found += _commands_of_block(body.splitlines(), first, options)
    return found


def _commands_of_block(lines, first, options):
    found = []
    for number, line in enumerate(lines, first):
        if found and not found[-1].is_complete():
            found[-1].text += "\n" + line
        elif prompt := re.fullmatch(r"([a-z0-9,]*)\$ (.*)", line):
            found.append(Command(number, prompt[1].split(","), prompt[2], options))
        elif prompt := re.fullmatch(r"([\d.]+:\d+)(?:\[\d+\])?(?:\(TX\))?> (.*)", line):
            found.append(Command(number, [prompt[1]], prompt[2], options))
        elif found:
            found[-1].shown.append(line)
        else:
            raise Mistake(number, "a block begins with a prompt")
    return found
