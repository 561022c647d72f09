"""Reads compiled Swift modules with swift-api-digester."""

import json
import re
import shutil
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

Node = dict[str, Any]
# The digester does not say which declarations an import names, so this is read from the sources.
EXPORT = re.compile(r"^@_exported (?:public )?import (?:[a-z]+ )?([\w.]+)", re.MULTILINE)


@dataclass
class Module:
    declarations: list[Node]
    exports: set[str]  # modules, and types as Module.Type


@cache
def tool(name: str) -> Path:
    """Finds a program of the toolchain, whose folder need not be in the PATH."""
    paths = json.loads(subprocess.check_output(["swiftc", "-print-target-info"]))["paths"]
    return Path(shutil.which(name) or Path(paths["runtimeResourcePath"], "../../bin", name))


def read_modules(sources: dict[str, Path], compiled: Path, options: list[str]) -> dict[str, Module]:
    """Reads the modules that have these folders of sources."""

    def read(name: str) -> Module:
        command = [str(tool("swift-api-digester")), "-dump-sdk", "-abort-on-module-fail", "-module", name, "-o", "-"]
        dump = json.loads(subprocess.check_output([*command, "-I", str(compiled), *options]))
        exports = {each for file in sources[name].rglob("*.swift") for each in EXPORT.findall(file.read_text())}
        return Module([node for node in dump["ABIRoot"]["children"] if node["kind"] != "Import"], exports)

    with ThreadPoolExecutor(2) as pool:
        return dict(zip(sources, pool.map(read, sources), strict=True))


def read_package(root: Path, build: Path) -> tuple[dict[str, list[str]], dict[str, Module]]:
    """Returns the modules of each library product, and all Swift modules of the package that they can re-export."""
    package = json.loads(subprocess.check_output(["swift", "package", "--package-path", root, "dump-package"]))
    products = {each["name"]: each["targets"] for each in package["products"] if "library" in each["type"]}
    compiled = build / "Modules"
    sources = {
        target["name"]: root / target["path"]
        for target in package["targets"]
        if target["type"] == "regular" and (compiled / f"{target['name']}.swiftmodule").exists()
    }
    options = ["-module-cache-path", str(build.resolve() / "DigesterCache")]
    for module_map in module_maps(root, build):
        options += ["-Xcc", f"-fmodule-map-file={module_map}"]
    return products, read_modules(sources, compiled, options)


def module_maps(root: Path, build: Path) -> Iterator[Path]:
    """Lists the C modules, without which the Swift modules that import them cannot be loaded."""
    yield from (each for each in build.glob("*.build/module.modulemap") if not each.parent.stem.endswith("-tool"))
    yield from build.resolve().parents[1].glob("checkouts/*/Sources/*/include/module.modulemap")
    yield from root.glob("Modules/*/*/module.modulemap")


def demangled(symbols: list[str]) -> dict[str, str]:
    output = subprocess.check_output([tool("swift-demangle"), "--compact"], input="\n".join(symbols) + "\n", text=True)
    return dict(zip(symbols, output.splitlines(), strict=True))
