# The self-test of tools/check-style, which sources this: a small package with planted violations. Each must be reported for
# its line with the expected words, and nothing else may be reported.

package=$(mktemp -d)
trap 'rm -rf "$package"' EXIT
: >"$package/expected"

# plant FILE: writes the standard input to a file of the package.
plant() {
    mkdir -p "$package/$(dirname "$1")"
    cat >"$package/$1"
}

# expect FILE:LINE WORDS: the line must be reported with these words.
expect() { printf '%s|%s\n' "$1" "$2" >>"$package/expected"; }

plant Package.swift <<'SWIFT'
// swift-tools-version: 6.2
import PackageDescription

func module(_ name: String, _ dependencies: [Target.Dependency] = []) -> Target {
    .target(name: name, dependencies: dependencies, path: "Modules/\(name)")
}

let nioCore = Target.Dependency.product(name: "NIOCore", package: "swift-nio")
let nioPosix: Target.Dependency = .product(
    name: "NIOPosix", package: "swift-nio")

let package = Package(
    name: "planted",
    products: [.library(name: "Ring", targets: ["Ring"]), .executable(name: "thin", targets: ["thin"])],
    targets: [
        module("StateMachines", [nioCore]),
        module("Hashing"),
        module("Ring", ["StateMachines", "Hashing", nioCore]),
        module(
            "Gossip",
            [
                "StateMachines",  // "Storage" in a comment is not a dependency
                "Ring",
            ]),
        .target(
            name: "RPC",
            dependencies: ["WireFormat", nioPosix, .product(name: "NIOSSL", package: "swift-nio-ssl", condition: .when(traits: ["TLS"]))],
            path: "Modules/RPC"),
        .target(name: "ClusterClient", dependencies: ["RPC", "ClusterSimulator", mystery], path: "Modules/ClusterClient"),
        .target(name: "Attic", dependencies: ["RPC"], path: "Modules/Attic"),
        .executableTarget(name: "thin", dependencies: ["NodeRuntime", nioPosix], path: "Executables/thin"),
        executable("thinner", in: "Executables/thinner", ["NodeRuntime"]),
        .testTarget(name: "RingTests", dependencies: ["Ring", "ClusterSimulator"], path: "Tests/RingTests"),
    ]
)
SWIFT
expect Package.swift:18 "Ring (layer 1) must not depend on NIOCore"
expect Package.swift:19 "Gossip (layer 1) must not depend on Ring"
expect Package.swift:29 "ClusterClient (layer 5) must not depend on ClusterSimulator"
expect Package.swift:29 'unknown dependency `mystery`'
expect Package.swift:30 "target Attic has no row"

plant Modules/Group/StateMachines/Bytes.swift <<'SWIFT'
@_exported public import struct NIOCore.ByteBuffer
public import NIOCore
import enum NIOCore.ByteBuffer.Nested
SWIFT
expect Modules/Group/StateMachines/Bytes.swift:2 "StateMachines (layer 0) must not import NIOCore; allowed: NIOCore.ByteBuffer@Bytes.swift"
expect Modules/Group/StateMachines/Bytes.swift:3 "must not import NIOCore"

plant Modules/Group/StateMachines/Elsewhere.swift <<'SWIFT'
@_exported public import struct NIOCore.ByteBuffer
import Hashing
SWIFT
expect Modules/Group/StateMachines/Elsewhere.swift:1 "must not import NIOCore"
expect Modules/Group/StateMachines/Elsewhere.swift:2 "must not import Hashing"

plant Modules/Group/Coordinator/Imports.swift <<'SWIFT'
package import StateMachines
import Hashing; import Ring
@testable import Causality
/* import Storage
   import Storage /* nested */ import Storage */ import Swift
// import Storage
let text = """
    import Storage
    \(1) import Storage
    """
let raw = #"import Storage \" // "# ; import Storage
@_spi(Testing) @preconcurrency private import Storage
import struct
    Storage.Record
@testable import ReplicaHandoff; import Glibc
@_implementationOnly
import Foundation
#if canImport(Glibc)
    internal import func Glibc.time
#endif
let important = import_of_all
SWIFT
expect Modules/Group/Coordinator/Imports.swift:11 "Coordinator (layer 2) must not import Storage"
expect Modules/Group/Coordinator/Imports.swift:12 "must not import Storage; allowed: PlantedBugs StateMachines Hashing Ring Causality. Move the code down"
expect Modules/Group/Coordinator/Imports.swift:14 "must not import Storage"
expect Modules/Group/Coordinator/Imports.swift:15 "must not import ReplicaHandoff"
expect Modules/Group/Coordinator/Imports.swift:15 "must not import Glibc"
expect Modules/Group/Coordinator/Imports.swift:17 "must not import Foundation; allowed: PlantedBugs StateMachines Hashing Ring Causality. Leave it to the driver"
expect Modules/Group/Coordinator/Imports.swift:19 "must not import Glibc"

plant Modules/Group/Ring/Pure.swift <<'SWIFT'
func step(using generator: inout SeededGenerator) {
    Task { print("x") }
    let now = ContinuousClock.now
    let day = Date()
    var system = SystemRandomNumberGenerator()
    let a = Int.random(in: 0..<3)
    let b = Int.random(in: 0..<3, using: &generator)
    let c = Int.random(
        in: (0)..<3,
        using: &generator)
    let d = members.shuffled()
    let e = Int.random(
        in: min(1, 2)..<3
    )
    let f = try! parse()
    fatalError("no")
    let message = "print(x) Task try! \(Date()) Date("
    // Task, await and Date() in a comment are not code
    let multitasking = TaskList.printed(UpDate(), reprint(1))
    let randomElement = members.randomElement(using: &generator)
    pthread_create()
}
func suspended() async {}
// TODO: later
// TODO (#12): later

struct Bare: @unchecked Sendable {}
// Only ever touched on one loop.
struct Reasoned: @unchecked Sendable {}
nonisolated(unsafe) var shared = 0  // written once, before any thread starts
nonisolated(unsafe) var racy = 0
SWIFT
expect Modules/Group/Ring/Pure.swift:2 '`Task`'
expect Modules/Group/Ring/Pure.swift:2 '`print(`'
expect Modules/Group/Ring/Pure.swift:3 'take `at now: Instant`'
expect Modules/Group/Ring/Pure.swift:4 "wall time is data"
expect Modules/Group/Ring/Pure.swift:5 "SeededGenerator"
expect Modules/Group/Ring/Pure.swift:6 '`.random(`: pass a generator'
expect Modules/Group/Ring/Pure.swift:11 '`.shuffled(`'
expect Modules/Group/Ring/Pure.swift:12 '`.random(`'
expect Modules/Group/Ring/Pure.swift:15 '`try!`'
expect Modules/Group/Ring/Pure.swift:16 "preconditionFailure"
expect Modules/Group/Ring/Pure.swift:17 "wall time is data"
expect Modules/Group/Ring/Pure.swift:21 '`pthread_`'
expect Modules/Group/Ring/Pure.swift:23 '`async`'
expect Modules/Group/Ring/Pure.swift:24 "TODO (#N)"
expect Modules/Group/Ring/Pure.swift:27 "what makes it safe"
expect Modules/Group/Ring/Pure.swift:31 "what makes it safe"

# The upper layers may do more, but not everything.
plant Modules/Group/NodeRuntime/Shell.swift <<'SWIFT'
import Dispatch
import NodeCore
import Toystore
func run() async { Task { print(Date(), Int.random(in: 0..<3)) } }
let value = try! parse()
func tell() { FileHandle.standardError.write(line) }
func keep() { FileHandle(forWritingAtPath: path)?.write(line) }
process.standardError = FileHandle(forWritingAtPath: path)
SWIFT
expect Modules/Group/NodeRuntime/Shell.swift:3 "must not import Toystore; allowed:"
expect Modules/Group/NodeRuntime/Shell.swift:5 '`try!`'
expect Modules/Group/NodeRuntime/Shell.swift:6 "use ProcessOutput"
expect Modules/Group/NodeRuntime/Shell.swift:7 "use ProcessOutput"

plant Modules/Group/Cellar/Cellar.swift <<'SWIFT'
import Whatever
SWIFT
expect Modules/Group/Cellar/Cellar.swift:1 "Cellar has no row"

plant Executables/thin/Thin.swift <<'SWIFT'
import ArgumentParser
import NodeRuntime
SWIFT

# The rules of the real table, for the files of this package.
plant prose.txt < <(
    echo "checked: Prose"
    echo "except: Prose/Quotes.md"
    grep -vE '^(checked|except):' "$here/prose.txt"
)
wide=$(printf 'é%.0s' {1..110})
plant Prose/Comments.swift <<SWIFT
/// wide: $wide
/// wide: é$wide
///
/// A paragraph whose text was wrapped twice, so that a line of one word, or of two,
/// never
/// for a
/// byte stands in the middle.
/// - a list
/// - of short
/// - items
let text = "the value is no text"
/// There is no value; it is no longer there. A phrase may begin at the end of a line: this is
/// no exception, and it is found.
///
/// Who comes first is answered. What is a partition? A part.
func \`a key that is none\`() {}
SWIFT
expect Prose/Comments.swift:2 "121 columns: wrap the text at 120"
expect Prose/Comments.swift:5 '`never` stands alone'
expect Prose/Comments.swift:6 '`for a` stands alone'
expect Prose/Comments.swift:11 '`is no`: write "is not a"'
expect Prose/Comments.swift:13 '`is no`'
expect Prose/Comments.swift:15 '`Who comes`'
expect Prose/Comments.swift:16 '`is none`'

plant Prose/Document.md <<'TEXT'
# What is not a sentence

It takes so many bytes, and so many that it hurts. It is written anew, and goes by the clock, or comes by a place.

| so many | `mend` | a table may be wider than 120 columns, because it cannot be wrapped; but its cells are checked for phrases |

Nodes send home what whoever asked for it through the door, by DESIGN 6; upkeep mends it.

    code is no prose where its width is concerned, but its comments are: a line like this one, which has more than 120 columns
TEXT
expect Prose/Document.md:3 '`so many`'
expect Prose/Document.md:3 '`anew`'
expect Prose/Document.md:3 '`goes by`'
expect Prose/Document.md:3 '`comes by`'
expect Prose/Document.md:5 '`so many`'
expect Prose/Document.md:5 '`mend`'
expect Prose/Document.md:7 '`send home`'
expect Prose/Document.md:7 '`whoever`'
expect Prose/Document.md:7 '`door`'
expect Prose/Document.md:7 '`DESIGN`'
expect Prose/Document.md:7 '`upkeep`'
expect Prose/Document.md:7 '`mends`'
expect Prose/Document.md:9 '`is no`'

plant Prose/Quotes.md <<'TEXT'
Write "again", not "anew".
TEXT

failures=0
fail() {
    echo "check-style --self-test: $1"
    failures=$((failures + 1))
}
if (cd "$package" && check_code "$here/imports.txt" "$here/purity.txt") >"$package/found"; then
    fail "the planted code was accepted"
fi
if (cd "$package" && check_prose prose.txt) >>"$package/found"; then
    fail "the planted prose was accepted"
fi
while IFS='|' read -r place words; do
    if ! grep -F "$place: " "$package/found" | grep -qF -- "$words"; then
        fail "not found: $place: … $words"
    fi
done <"$package/expected"
while IFS= read -r line; do
    place=${line%%: *}
    grep -qF "$place|" "$package/expected" || fail "reported by mistake: $line"
done < <(grep -v '^check-style: ' "$package/found")
found=$(grep -vc '^check-style: ' "$package/found")
expected=$(grep -c . "$package/expected")
((found == expected)) || fail "$found problems, expected $expected"

# A table in which a module imports one of a higher layer is rejected.
printf '%s\n' '0 | Below | Above |' '1 | Above | |' >"$package/upward.txt"
if (cd "$package" && check_code "$package/upward.txt" "$here/purity.txt") >"$package/found"; then
    fail "a table with an import from a higher layer was accepted"
fi
grep -qF "upward.txt:1: Below lists Above, which has no row above it" "$package/found" ||
    fail "a table with an import from a higher layer was not reported for its line"

if ((failures)); then
    echo "check-style --self-test: $failures failures" >&2
    exit 1
fi
echo "check-style --self-test: $expected planted violations found, and nothing else"
