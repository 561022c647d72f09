import CommandSupport
import DataExports
import FoundationEssentials

/// Recognizes the log in which Redis keeps its commands. From release 7.0 on, that is a folder with a manifest.
package enum AppendOnlyFile {
    static let advice: String = "start Redis with it (appendonly yes), and import from that server."

    /// Throws if a path is such a folder, or its manifest.
    package static func refuse(at path: String) throws(CommandFailure) {
        let names: [String] = (try? FileManager.default.contentsOfDirectory(atPath: path)) ?? []
        if path.hasSuffix(".aof.manifest") || names.contains(where: { $0.hasSuffix(".incr.aof") }) {
            throw refusal(of: "“\(path)”")
        }
    }

    /// Returns whether a file begins with a command, or with the time of one.
    static func begins(_ file: LineFile) throws(CommandFailure) -> Bool {
        let start = try file.peek()
        return ["*1\r\n$", "*2\r\n$", "*3\r\n$", "#TS:"].contains { start.starts(with: $0.utf8) }
    }

    static func refusal(of name: String) -> CommandFailure {
        CommandFailure(
            .no, "nothing was imported: \(name) holds an append-only file of Redis. To get its keys, \(advice)")
    }
}
