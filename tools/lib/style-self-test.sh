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

plant Modules/Group/StateMachines/Bytes.swift <<'SWIFT'
@_exported public import struct NIOCore.ByteBuffer
public import NIOCore
import enum NIOCore.ByteBuffer.Nested
SWIFT
expect Modules/Group/StateMachines/Bytes.swift:2 "StateMachines is pure, and must not import NIOCore"
expect Modules/Group/StateMachines/Bytes.swift:3 "must not import NIOCore"

plant Modules/Group/StateMachines/Elsewhere.swift <<'SWIFT'
@_exported public import struct NIOCore.ByteBuffer
import Ring
SWIFT
expect Modules/Group/StateMachines/Elsewhere.swift:1 "must not import NIOCore"
expect Modules/Group/StateMachines/Elsewhere.swift:2 "must not import Ring"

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
@testable import NodeControl; import Glibc
@_implementationOnly
import Foundation
#if canImport(Glibc)
    internal import func Glibc.time
#endif
let important = import_of_all
SWIFT
expect Modules/Group/Coordinator/Imports.swift:11 "Coordinator (layer 2) must not import Storage"
expect Modules/Group/Coordinator/Imports.swift:12 "must not import Storage (layer 3). Move the code down"
expect Modules/Group/Coordinator/Imports.swift:14 "must not import Storage"
expect Modules/Group/Coordinator/Imports.swift:15 "must not import NodeControl"
expect Modules/Group/Coordinator/Imports.swift:15 "must not import Glibc"
expect Modules/Group/Coordinator/Imports.swift:17 "must not import Foundation. Leave it to the driver"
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
import NodeControl
import ToystoreSessions
func run() async { Task { print(Date(), Int.random(in: 0..<3)) } }
let value = try! parse()
func tell() { FileHandle.standardError.write(line) }
func keep() { FileHandle(forWritingAtPath: path)?.write(line) }
process.standardError = FileHandle(forWritingAtPath: path)
SWIFT
expect Modules/Group/NodeRuntime/Shell.swift:3 "must not import ToystoreSessions"
expect Modules/Group/NodeRuntime/Shell.swift:5 '`try!`'
expect Modules/Group/NodeRuntime/Shell.swift:6 "use ProcessOutput"
expect Modules/Group/NodeRuntime/Shell.swift:7 "use ProcessOutput"

plant Modules/Group/RPC/Portable.swift <<'SWIFT'
import CPlatformCalls
import FoundationEssentials
import Glibc
import ProcessOutput
#if canImport(FoundationEssentials)
import FoundationEssentials
#endif
let codes = [errno, error.errnoCode]
SWIFT
expect Modules/Group/RPC/Portable.swift:2 "macOS lacks FoundationEssentials"
expect Modules/Group/RPC/Portable.swift:3 "must not import Glibc"
expect Modules/Group/RPC/Portable.swift:4 "ProcessOutput is not"
expect Modules/Group/RPC/Portable.swift:8 '`errno`'

plant Modules/Group/Cellar/Cellar.swift <<'SWIFT'
import Whatever
SWIFT
expect Modules/Group/Cellar/Cellar.swift:1 "Cellar is not in"

plant Executables/thin/Thin.swift <<'SWIFT'
import ArgumentParser
import NodeRuntime
SWIFT

wide=$(printf 'é%.0s' {1..110})
plant Modules/Group/Ring/Wide.swift <<SWIFT
/// wide: $wide
/// wide: é$wide
SWIFT
expect Modules/Group/Ring/Wide.swift:2 "121 columns"

plant README.md <<TEXT
a wide text: $wide
| a table cannot be wrapped | $wide |
TEXT
expect README.md:1 "123 columns"

failures=0
fail() {
    echo "check-style --self-test: $1"
    failures=$((failures + 1))
}
if (cd "$package" && check_code "$here/imports.txt" "$here/purity.txt") >"$package/found"; then
    fail "the planted code was accepted"
fi
if (cd "$package" && check_width) >>"$package/found"; then
    fail "the planted wide lines were accepted"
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

if ((failures)); then
    echo "check-style --self-test: $failures failures" >&2
    exit 1
fi
echo "check-style --self-test: $expected planted violations found, and nothing else"
