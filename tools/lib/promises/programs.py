"""The subcommands and flags of the programs, and the variables and configuration keys of a node."""

import json
import os
import re
import subprocess
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Any

from promise import REQUIRES, Promise

PROGRAMS = ["toystore-node", "toystore", "toystore-bench", "toystore-sim", "toystore-teardown"]
DASHES = {"long": "--", "short": "-", "longWithSingleDash": "-"}


def promises(folder: Path) -> Iterator[Promise]:
    for program in PROGRAMS:
        command = json.loads(subprocess.check_output([folder / program, "--experimental-dump-help"]))["command"]
        yield from (Promise(program, text) for text in usage(command, program))
        if program == "toystore-node":
            options = [each for each in command["arguments"] if each["kind"] == "option"]
            keys = [each["preferredName"]["name"] for each in options]
            # A node may refuse two names of one setting together.
            aliases = [name["name"] for each in options for name in each["names"] if name != each["preferredName"]]
            for names in (keys, aliases):
                yield from (Promise(program, text) for text in settings(folder / program, names))


def usage(command: dict[str, Any], name: str) -> Iterator[str]:
    """Lists what a command and its subcommands accept, from ArgumentParser's description."""
    yield name
    if "defaultSubcommand" in command:
        yield f"{name} runs {command['defaultSubcommand']}"
    position = 0
    for argument in command.get("arguments", []):
        spellings = [DASHES[each["kind"]] + each["name"] for each in argument.get("names", [])]
        if argument["kind"] == "positional":
            position += 1
            spellings = [f"<argument {position}>"]
        if not argument["isOptional"]:
            yield name + REQUIRES + spellings[0]
        for spelling in spellings:
            yield f"{name} {spelling}" + (" <value>" if argument["kind"] == "option" else "")
            yield from (f"{name} {spelling} {value}" for value in argument.get("allValues", []))
            if argument["isRepeating"]:
                yield f"{name} {spelling} may be repeated"
    for subcommand in command.get("subcommands", []):
        for word in [subcommand["commandName"], *subcommand.get("aliases", [])]:
            yield from usage(subcommand, f"{name} {word}")


def settings(node: Path, keys: list[str]) -> Iterator[str]:
    """Lists those of the keys that a node knows in its configuration file, and as variables."""
    clean = {name: text for name, text in os.environ.items() if not name.startswith("TOYSTORE_")}

    def complaint(*arguments: str, file: str = "", variables: Iterable[str] = ()) -> str:
        command, environment = [str(node), "--print-config", *arguments], clean | dict.fromkeys(variables, "?")
        return subprocess.run(command, env=environment, input=file, capture_output=True, text=True, check=False).stderr

    def in_file(names: list[str]) -> str:
        return complaint("--config", "/dev/stdin", file="".join(f"{name}: '?'\n" for name in names))

    keys = [*keys, "zzz"]
    variables = ["TOYSTORE_" + key.upper().replace("-", "_") for key in keys]
    yield from (f"configuration key {key}" for key in known(keys, in_file))
    yield from (f"variable {name}" for name in known(variables, lambda names: complaint(variables=names)))


def known(names: list[str], complaint: Callable[[list[str]], str]) -> Iterator[str]:
    """Lists the names that a node knows. The last one must be unknown, and the last in the alphabet.

    A node checks all names in order before any value, and stops at the first that it rejects. So a few starts do.
    """
    names = names.copy()
    while True:
        text = complaint(names)
        if not (rejection := re.search(r" ([\w-]+): (there is no such setting)?", text)):
            raise ValueError(f"the node does not reject {names[-1]}: {text}")
        if rejection[1] == names[-1]:
            yield from names[:-1]
            return
        names.remove(rejection[1])
        if not rejection[2]:
            yield rejection[1]
