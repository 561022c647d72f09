"""Plants breaks and harmless changes, and checks that tools/lib/promises reports exactly the breaks."""

import copy
import gzip
import json
import select
import socket
import subprocess
import sys
from pathlib import Path
from socketserver import BaseRequestHandler, TCPServer
from threading import Thread

import ports
import programs
from api import API
from promise import Promise, breaks
from toolchain import read_modules

folder, build, base_port = Path(sys.argv[1]), Path(sys.argv[2]), int(sys.argv[3])

MOVED = "public struct Moved { public func merge(_ other: Moved) {} }"
BEFORE = {
    "Low": "",
    "Kit": f"""
        {MOVED}
        public struct Hidden {{}}
        public struct Renamed {{ public var count = 0 }}
        public struct Retired {{}}
        public enum Kind {{ case first, payload(Int) }}
        public struct Failure: Error {{}}
        public protocol Store {{ func read() }}
        public struct Box: Equatable {{
            public var size = 0
            public func removed() {{}}
            public func narrowed() {{}}
            public func retyped(_ value: Int) {{}}
            public func awaited() {{}}
            public func failing() throws(Failure) {{}}
            public func changing() {{}}
            public func defaulted(_ value: Int = 0) {{}}
            public func kept(_ moved: Moved, _ renamed: Renamed) {{}}
        }}""",
}
AFTER = {
    "Low": f"{MOVED}\npublic struct Hidden {{}}",
    "Kit": """@_exported public import struct Low.Moved
        public struct Counter { public var count = 0 }
        @available(*, deprecated) public typealias Renamed = Counter
        @available(*, deprecated) public struct Retired {}
        public enum Kind { case first, second, payload(Int, Int) }
        public enum Added { case first }
        public struct Failure: Error {}
        public protocol Store { func read(); func write(); func flush() }
        extension Store { public func flush() {} }
        public struct Box {
            public package(set) var size = 0
            package func narrowed() {}
            public func retyped(_ value: UInt) {}
            public func awaited() async {}
            public func failing() throws {}
            public mutating func changing() {}
            public func defaulted(_ value: Int) {}
        }
        extension Box {
            public func kept(_ moved: Moved, _ renamed: Counter) {}
        }""",
}
EXPECTED = [
    "Kit.Hidden",
    "Kit.Box.removed()",
    "Kit.Box.narrowed()",
    "Kit.Box.retyped(Swift.Int)",
    "Kit.Box.awaited()",
    "Kit.Box.failing()",
    "Kit.Box.changing() -> () requires a mutating call",
    "Kit.Box.defaulted(Swift.Int) -> () has a default",
    "Kit.Box.size : Swift.Int can be set",
    "Kit.Box conforms to Swift.Equatable",
    "Kit.Kind.payload",
    "Kit.Store requires Kit.Store.write()",
]


def compiled(name, modules):
    output = folder / name
    for module, source in modules.items():
        file = output / module / "Source.swift"
        file.parent.mkdir(parents=True)
        file.write_text(source)
        options = ["-module-name", module, "-package-name", "test", "-swift-version", "6", "-I", output]
        subprocess.run(["swiftc", "-emit-module", "-o", output / f"{module}.swiftmodule", *options, file], check=True)
    return API(read_modules({module: output / module for module in modules}, output, []))


def expect(found, expected):
    missed = [part for part in expected if not any(part in line for line in found)]
    wrong = [line for line in found if not any(part in line for part in expected)]
    if missed or wrong:
        sys.exit(f"the check has missed {missed}, and has wrongly reported {wrong}")


def differences(before, after):
    return breaks((Promise("test", text) for text in before), (Promise("test", text) for text in after))


expect(compiled("after", AFTER).breaks(compiled("before", BEFORE).promises("Kit")), EXPECTED)

before = json.loads(subprocess.check_output([build / "toystore", "--experimental-dump-help"]))["command"]
after = copy.deepcopy(before)
after["subcommands"] = [each for each in after["subcommands"] if each["commandName"] != "ring"]
put = next(each for each in after["subcommands"] if each["commandName"] == "put")
flags = {each.get("valueName"): each for each in put["arguments"]}
put["arguments"].remove(flags["if-absent"])
flags["type"]["isOptional"] = False
expect(
    differences(programs.usage(before, "toystore"), programs.usage(after, "toystore")),
    ["toystore ring", "toystore put --if-absent", "toystore put requires --content-type"],
)

# A setting counts only if the node knows it, wherever it stands among the others.
settings = set(programs.settings(build / "toystore-node", ["config", "gone", "port", "zones"]))
expect(settings, ["key config", "key port", "TOYSTORE_CONFIG", "TOYSTORE_PORT"])

# A route counts only if the node serves it, whatever its description says.
described = {"components": {"parameters": {}}, "paths": {"/v1/ring": {"delete": {}}, "/v1/gone": {"get": {}}}}
expect(
    differences(["GET /v1/ring", "DELETE /v1/ring", "GET /v1/gone"], ports.routes(described, base_port + 1)),
    ["DELETE /v1/ring", "GET /v1/gone"],
)


def without(name, port):
    """Returns the port of a relay to the node that misspells a name in both directions, as if the node lacked it."""

    class Relay(BaseRequestHandler):
        def handle(self):
            with socket.create_connection((ports.HOST, port)) as node:
                other = {node: self.request, self.request: node}
                while data := (source := select.select(other, [], [])[0][0]).recv(1 << 20):
                    other[source].sendall(data.replace(name, name[:-1] + b"x"))

    server = TCPServer((ports.HOST, 0), Relay)
    Thread(target=server.serve_forever, daemon=True).start()
    return server.server_address[1]


with gzip.open(Path(__file__).parents[2] / "EarlierReleases/0.7/promises.txt.gz", "rt") as lines:
    released = [Promise.parse(line.rstrip("\n")) for line in lines]
for scope, offered, missing in [
    ("atomic Redis", ports.commands(without(b"blmove", base_port + 3)), "BLMOVE"),
    ("DynamoDB", ports.table_operations(without(b"TransactGetItems", base_port + 1)), "TransactGetItems"),
    ("DynamoDBStreams", ports.table_operations(without(b"GetRecords", base_port + 1), "DynamoDBStreams"), "GetRecords"),
]:
    expect(differences([each.text for each in released if each.scope == scope], offered), [missing])

node = json.loads(subprocess.check_output([build / "toystore-node", "--experimental-dump-help"]))["command"]
node["arguments"] = [each for each in node["arguments"] if each["preferredName"]["name"] != "archive-keep"]
flags = [each.text for each in released if each.scope == "toystore-node" and each.text.startswith("toystore-node")]
expect(differences(flags, programs.usage(node, "toystore-node")), ["--archive-keep"])
