import Foundation
import Testing

/// A story that is compared with its stored text.
protocol StoredTrace {
    var lines: [(who: String, what: String)] { get }
}

extension StoredTrace {
    private static var folder: URL {
        URL(fileURLWithPath: #filePath).deletingLastPathComponent().appending(path: "Traces")
    }
    private static var command: String { "WRITE_TRACES=1 swift test --filter SimulatedNodeTests.TraceTests" }

    /// The lines in two columns. Their width is the same in all files, so that a new line does not change the others.
    private var table: String {
        let width = max("operator → a".count, lines.map(\.who.count).max() ?? 0)
        return lines.map { who, what in
            who + String(repeating: " ", count: width - who.count + 3) + what + "\n"
        }.joined()
    }

    /// Compares the trace with `Traces/NAME.txt`. With `WRITE_TRACES=1`, writes that file instead.
    ///
    /// - Parameter introduction: The beginning of the file, which says what happens and why.
    func expect(
        matches name: String, _ introduction: String, sourceLocation: SourceLocation = #_sourceLocation
    ) throws {
        let text = "\(introduction)\n\n\(table)"
        let file = Self.folder.appending(path: "\(name).txt")
        if ProcessInfo.processInfo.environment["WRITE_TRACES"] == "1" {
            try text.write(to: file, atomically: true, encoding: .utf8)
            return
        }
        let expected = try String(contentsOf: file, encoding: .utf8).split(
            separator: "\n", omittingEmptySubsequences: false
        ).dropLast()
        let found = text.split(separator: "\n", omittingEmptySubsequences: false).dropLast()
        guard
            let line = (0..<max(expected.count, found.count)).first(where: { line in
                line >= expected.count || line >= found.count || expected[line] != found[line]
            })
        else { return }
        Issue.record(
            """
            Tests/SimulatedNodeTests/Traces/\(name).txt differs from line \(line + 1) on:
              expected: \(line < expected.count ? expected[line] : "the end")
              found:    \(line < found.count ? found[line] : "the end")
            If the change is intended, update the file, and review the difference: \(Self.command)
            """, sourceLocation: sourceLocation)
    }
}
