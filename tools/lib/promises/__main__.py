"""Lists what a build promises, or compares it with what a release has promised."""

import argparse
import gzip
import sys
from pathlib import Path

import ports
import programs
from api import API
from promise import Promise, breaks
from toolchain import read_package

parser = argparse.ArgumentParser(prog="python3 tools/lib/promises", description=__doc__)
parser.add_argument("package", type=Path, help="the folder of Package.swift")
parser.add_argument("build", type=Path, help="the folder of its debug build, with all products")
parser.add_argument("port", type=int, help="the base port of a node of that build, with the atomic port at base + 3")
parser.add_argument("releases", type=Path, nargs="*", help="the compressed lists to compare with")
arguments = parser.parse_args()

products, modules = read_package(arguments.package, arguments.build)
api = API(modules)
others = [
    *(Promise("Package.swift", f"product {name} has {each}") for name in products for each in products[name]),
    *programs.promises(arguments.build),
    *ports.promises(arguments.port),
]
if not arguments.releases:
    libraries = {each for names in products.values() for each in names} & set(modules)
    # A library may re-export the types of a module that is not a product.
    libraries |= {name.partition(".")[0] for each in libraries for name in api.exported(each)} & set(modules)
    print(*sorted({str(each) for each in others + [p for name in libraries for p in api.promises(name)]}), sep="\n")

broken = []
for path in arguments.releases:
    released = [Promise.parse(line) for line in gzip.decompress(path.read_bytes()).decode().splitlines()]
    found = api.breaks(each for each in released if each.scope in modules)
    found += breaks((each for each in released if each.scope not in modules), others)
    print(*found, f"{path.parent.name}: {len(released)} promises, {len(found)} broken", sep="\n")
    broken += found
sys.exit(1 if broken else 0)
