import RedisCommands
import StateMachines

/// What the first line of a script says, if it has the form `#!lua flags=no-writes,allow-oom`.
struct ScriptHeader: Equatable {
    enum Writes {
        /// The script has no such line.
        case unknown
        case declared
        case excluded
    }

    /// These are about replicas, memory limits and slots, and change nothing here.
    private static let ignoredFlags: Set<Substring> = [
        "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys",
    ]

    private(set) var writes = Writes.unknown

    /// Leaves the line break, so that Lua counts the line.
    init(removingFrom source: inout ByteBuffer) throws(CommandError) {
        let bytes = source.readableBytesView
        guard bytes.starts(with: "#!".utf8) else { return }
        guard let end = bytes.firstIndex(of: .lineFeed) else { throw CommandError("Invalid script shebang") }
        source.moveReaderIndex(to: end)
        let words = String(decoding: bytes[..<end], as: UTF8.self).split(whereSeparator: \.isWhitespace)
        guard words[0] == "#!lua" else { throw CommandError("Unexpected engine in script shebang: \(words[0])") }
        writes = .declared
        for word in words.dropFirst() {
            guard word.hasPrefix("flags=") else { throw CommandError("Unknown lua shebang option: \(word)") }
            for flag in word.dropFirst("flags=".count).split(separator: ",") where !Self.ignoredFlags.contains(flag) {
                guard flag == "no-writes" else { throw CommandError("Unexpected flag in script shebang: \(flag)") }
                writes = .excluded
            }
        }
    }
}
