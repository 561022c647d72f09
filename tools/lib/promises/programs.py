"""The subcommands and flags of the programs, and the variables and configuration keys of a node."""

import json
import os
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from promise import REQUIRES, Promise

PROGRAMS = ["toystore-node", "toystore", "toystore-bench", "toystore-sim", "toystore-teardown"]
DASHES = {"long": "--", "short": "-", "longWithSingleDash": "-"}


def promises(folder: Path) -> Iterator[Promise]:
    for program in PROGRAMS:
        command = json.loads(subprocess.check_output([folder / program, "--experimental-dump-help"]))["command"]
        yield from (Promise(program, text) for text in usage(command, program))
    yield from (Promise("toystore-node", text) for text in settings(folder / "toystore-node"))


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


def settings(node: Path) -> Iterator[str]:
    """Lists the keys and variables that a node knows. It rejects a wrong value of those differently from any other."""

    def complaint(key: str, as_variable: bool) -> str:
        name = variable(key) if as_variable else key
        environment = {name: text for name, text in os.environ.items() if not name.startswith("TOYSTORE_")}
        arguments, file = ["--config", "/dev/stdin"], f"{key}: '?'"
        if as_variable:
            arguments, environment[name] = [], "?"
        command = [str(node), "--print-config", *arguments]
        result = subprocess.run(command, env=environment, input=file, capture_output=True, text=True, check=False)
        # Without the name, and without a suggestion of a similar one.
        return re.split("[;.]", result.stderr.partition(name)[2].strip())[0]

    def variable(key: str) -> str:
        return "TOYSTORE_" + key.upper().replace("-", "_")

    unknown = {as_variable: complaint("xyzzy", as_variable) for as_variable in (False, True)}
    described = json.loads(subprocess.check_output([node, "--experimental-dump-help"]))["command"]["arguments"]
    for key in (each["preferredName"]["name"] for each in described if each["kind"] == "option"):
        if complaint(key, as_variable=False) != unknown[False]:
            yield f"configuration key {key}"
        if complaint(key, as_variable=True) != unknown[True]:
            yield f"variable {variable(key)}"
