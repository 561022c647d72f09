"""The public API of Swift modules.

The digester's own comparison takes a type that has moved for one that is gone, and its dump lacks `async` and the types
of errors. So each declaration becomes a line with its demangled symbol, which has the whole signature.
"""

import re
from collections.abc import Iterable, Iterator
from functools import cache

from promise import REQUIRES, Promise, breaks
from toolchain import Module, Node, demangled

QUALIFIED_NAME = re.compile(r"(?<![\w.])\w+(?:\.\w+)+")
EXTENSION = re.compile(r"\(extension in \w+\):")
# The compiler adds these by itself, and differently from one version to the next.
INFERRED_PROTOCOLS = {"BitwiseCopyable", "Escapable", "SendableMetatype"}


def public(nodes: list[Node]) -> list[Node]:
    return [node for node in nodes if "declKind" in node and not node.get("isInternal") and node["name"][:2] != "__"]


def descendants(nodes: list[Node]) -> Iterator[Node]:
    for node in public(nodes):
        yield node
        yield from descendants(node.get("children", []))


def is_settable(node: Node) -> bool:
    return any(each["accessorKind"] == "set" for each in public(node.get("accessors", [])))


class API:
    def __init__(self, modules: dict[str, Module]) -> None:
        self.modules = modules
        nodes = [node for module in modules.values() for node in descendants(module.declarations)]
        symbols = {each["mangledName"] for node in nodes for each in [node, *node.get("conformances", [])]}
        # A member may move between a type and its extensions.
        self.names = {symbol: EXTENSION.sub("", name) for symbol, name in demangled(sorted(symbols)).items()}

    def name(self, node: Node) -> str:
        return self.names[node["mangledName"]]

    def promises(self, module: str) -> Iterator[Promise]:
        """Lists what a module declares, and the names that it re-exports."""
        yield from self.declarations(module)
        yield from (Promise(module, f"re-exports {name}") for name in self.exported(module))

    def declarations(self, module: str) -> Iterator[Promise]:
        for node in descendants(self.modules[module].declarations):
            yield from (Promise(module, text) for text in self.lines(node))

    def lines(self, node: Node) -> Iterator[str]:
        children = node.get("children", [])
        title = f"{node['declKind'].lower()} {self.name(node)}"
        if node["kind"] == "TypeDecl":
            if not node.get("isExternal"):
                yield title
                yield from (title + REQUIRES + each for each in self.requirements(node))
                if "genericSig" in node and node["declKind"] != "Protocol":
                    yield f"{title} has the parameters {node['genericSig']}"
            yield from (f"{self.name(node)} conforms to {name}" for name in self.protocols(node))
        elif node["kind"] == "TypeAlias":
            yield f"{title} = {children[0]['printedName']}"
        else:
            yield title
            if node.get("funcSelfKind") in ("Mutating", "Consuming"):
                yield f"{title}{REQUIRES}a {node['funcSelfKind'].lower()} call"
            if is_settable(node):
                yield f"{title} can be set"
            defaults = [str(index) for index, each in enumerate(children) if each.get("hasDefaultArg")]
            yield from (f"{title} has a default for parameter {index}" for index in defaults)

    def protocols(self, node: Node) -> list[str]:
        """Returns a type's protocols. Of a type that a module only extends, those of this package."""
        names = [self.name(each) for each in node.get("conformances", []) if each["name"] not in INFERRED_PROTOCOLS]
        return [name for name in names if not node.get("isExternal") or name.partition(".")[0] in self.modules]

    def requirements(self, node: Node) -> Iterator[str]:
        """Lists what a type that conforms to a protocol must have."""
        if node["declKind"] != "Protocol":
            return
        members = public(node.get("children", []))
        yield from self.protocols(node)

        def shape(member: Node) -> tuple[object, ...]:
            types = (each["printedName"] for each in member.get("children", []))
            return member["printedName"], member.get("static"), member.get("genericSig"), *types

        defaults = {shape(each) for each in members if not each.get("protocolReq")}
        for each in members:
            has_default = "children" in each if each["kind"] == "AssociatedType" else shape(each) in defaults
            if each.get("protocolReq") and not has_default:
                yield self.name(each)
                if is_settable(each):
                    yield f"a setter of {each['name']}"

    def exported(self, module: str) -> set[str]:
        """Returns the qualified names that a module re-exports, also indirectly."""
        names = set()
        for export in self.modules[module].exports:
            if export in self.modules:
                declared = (node for node in public(self.modules[export].declarations) if not node.get("isExternal"))
                names |= {f"{export}.{node['name']}" for node in declared} | self.exported(export)
            else:
                names.add(export)
        return names

    def meanings(self) -> dict[str, str]:
        """Maps the names that stand for others, by a re-export or a type alias, to those."""
        meanings = {}
        for name, module in self.modules.items():
            own = {node["name"] for node in public(module.declarations) if not node.get("isExternal")}
            for export in self.exported(name):
                if (short := export.rpartition(".")[2]) not in own:
                    meanings[f"{name}.{short}"] = export
            for node in descendants(module.declarations):
                if node["kind"] == "TypeAlias" and QUALIFIED_NAME.fullmatch(node["children"][0]["printedName"]):
                    meanings[self.name(node)] = node["children"][0]["printedName"]
        return meanings

    def breaks(self, released: Iterable[Promise]) -> list[str]:
        """Compares with the promises of a release. Both sides are spelled with the names that types have now."""
        meanings = self.meanings()

        @cache
        def resolved(name: str) -> str:
            if name in meanings:
                return resolved(meanings[name])
            outer, _, last = name.rpartition(".")
            return resolved(f"{found}.{last}") if outer and (found := resolved(outer)) != outer else name

        @cache
        def spelled(text: str) -> str:
            return QUALIFIED_NAME.sub(lambda match: resolved(match[0]), text)

        old = [Promise(each.scope, spelled(each.text)) for each in released]
        new = []
        for scope in {each.scope for each in old} & set(self.modules):
            # What has moved is declared by a module that this one has names from.
            lenders = {resolved(name).partition(".")[0] for name in meanings if name.startswith(f"{scope}.")}
            lent = [each for module in lenders & set(self.modules) for each in self.declarations(module)]
            new += [Promise(scope, spelled(each.text)) for each in [*self.promises(scope), *lent]]
        return breaks(old, new)
