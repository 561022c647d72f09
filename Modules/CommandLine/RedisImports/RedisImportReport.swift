import CommandSupport
import DataExports
import NIOCore
import RedisCommands

/// Counts what an import from Redis has brought, and names what it has not.
final class RedisImportReport {
    /// Something that the cluster lacks.
    struct Omission: Encodable {
        enum Kind: String, Encodable {
            case key, fieldExpiry, functions, moduleData, command
        }

        let kind: Kind
        let database: Int?
        /// Percent-encoded, and at most its first 256 bytes.
        let name: String
        let reason: String
    }

    struct Summary: Encodable {
        var imported: Int = 0
        var withSiblings: Int = 0
        var unchanged: Int = 0
        var expired: Int = 0
        /// The commands that have followed the snapshot. Absent without `--follow`.
        var followed: Int?
        /// The atomic databases that have keys, although the source has none there.
        var keptDatabases: [Int] = []
        var omitted: Int = 0
        var omissions: [Omission] = []
    }

    /// The most omissions that are kept for JSON. People are told of each as it happens.
    private static let omissionLimit: Int = 1000

    var summary: Summary = Summary()
    private(set) var lacksCommands: Bool = false
    private let console: Console
    private var progress: BulkProgress

    init(on console: Console) {
        (self.console, progress) = (console, BulkProgress(on: console))
    }

    var text: String {
        let keys: ImportReport = ImportReport(
            imported: summary.imported, withSiblings: summary.withSiblings, unchanged: summary.unchanged,
            expired: summary.expired)
        let followed: String = summary.followed.map { "; commands followed: \($0)" } ?? ""
        return "\(keys.text.dropLast())\(followed)\(summary.omitted > 0 ? "; \(summary.omitted) left out" : "")\n"
    }

    func show(_ done: String, part: Double? = nil) { progress.show(done, part: part) }

    /// Removes the progress, and times the next one from now.
    func restartProgress() {
        progress.clear()
        progress = BulkProgress(on: console)
    }

    func keep(database: Int) {
        summary.keptDatabases.append(database)
        console.remark(
            "toystore: atomic database \(database) keeps its keys, and the source has none there. If they are from an "
                + "earlier import, run FLUSHDB.\n")
    }

    func omit(key name: ByteBuffer, in database: Int, because reason: String) {
        omit(.key, name, in: database, because: reason)
    }

    func omit(command: [ByteBuffer], in database: Int, because reason: String) {
        var name: ByteBuffer = ByteBuffer(string: command[0].excerpt.uppercased())
        if command.count > 1 { name.writeBytes([UInt8(ascii: " ")] + command[1].readableBytesView.prefix(256)) }
        omit(.command, name, in: database, because: reason)
    }

    func omitFieldExpiry(of name: ByteBuffer, in database: Int) {
        omit(.fieldExpiry, name, in: database, because: "only whole keys expire here, so these fields stay")
    }

    func omit(_ kind: Omission.Kind, _ name: ByteBuffer, in database: Int? = nil, because reason: String) {
        let key: Key = Key(bytes: ByteBuffer(bytes: name.readableBytesView.prefix(256)))
        summary.omitted += 1
        if kind == .command { lacksCommands = true }
        if summary.omitted <= Self.omissionLimit {
            summary.omissions.append(Omission(kind: kind, database: database, name: key.percentEncoded, reason: reason))
        }
        let subject: String =
            switch kind {
            case .key, .functions, .command: kind.rawValue
            case .fieldExpiry: "expiry of fields in"
            case .moduleData: "module data"
            }
        progress.clear()
        console.remark(
            "toystore: left out the \(subject) \(key.quoted)\(database.map { " of database \($0)" } ?? ""): \(reason).\n"
        )
    }
}
