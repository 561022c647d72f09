import NIOCore
import RedisCommands
import RedisScripts
import RowGroups
import Synchronization

/// Counts the commands that a node refuses, and logs them, because some libraries hide every error. Thread-safe.
///
/// A refusal is logged once an hour for each library, host and script, so that one application does not hide the next.
final class RefusalLog: Sendable {
    /// The number of lines in an hour.
    static let lineLimit = 1024
    /// The number of lines in an hour after which no further unknown command is logged.
    static let unknownLimit = 256
    private static let periodMilliseconds: UInt64 = 3_600_000

    private let warn: @Sendable (String) -> Void
    private let count: @Sendable () -> Void
    private let wallClock: @Sendable () -> UInt64
    private let logged = Mutex<(lines: Set<[String]>, since: UInt64)>(([], 0))

    init(
        warn: @escaping @Sendable (String) -> Void, count: @escaping @Sendable () -> Void,
        wallClock: @escaping @Sendable () -> UInt64
    ) {
        self.warn = warn
        self.count = count
        self.wallClock = wallClock
    }

    /// Notes a refusal, which may be about the source of a script.
    func note(_ refusal: Refusal, of client: Client, script: ByteBuffer? = nil) {
        count()
        let digest = script.flatMap { try? RedisInterpreter.digest(of: $0) }
        let sender = client.introduction + (digest.map { ", for the script \($0)," } ?? "")
        log(refusal.message, about: refusal.subject, of: sender, limit: Self.lineLimit)
    }

    /// Notes a command that its database has not applied, and that a repetition would not help.
    func note(_ failure: GroupFailure, to operation: DatabaseOperation, of client: Client) {
        count()
        let command = "\(operation.name) in atomic database \(operation.step.database)"
        let message = "\(command) was not applied: \(failure.reason)"
        log(message, about: "\(command) \(failure.kind)", of: client.introduction, limit: Self.lineLimit)
    }

    /// Notes a command that neither a node nor Redis 7.0 has.
    func note(unknown keyword: String, of client: Client) {
        count()
        let isName = !keyword.isEmpty && keyword.allSatisfy { $0.isASCII && ($0.isLetter || $0 == "." || $0 == "_") }
        guard isName else { return }
        let refusal = Refusal(keyword.uppercased(), because: "the command is unknown")
        log(refusal.message, about: refusal.subject, of: client.introduction, limit: Self.unknownLimit)
    }

    private func log(_ message: String, about subject: String, of client: String, limit: Int) {
        let now = wallClock()
        let isNew = logged.withLock { logged in
            if now >= logged.since + Self.periodMilliseconds { logged = ([], now) }
            return logged.lines.count < limit && logged.lines.insert([subject, client]).inserted
        }
        if isNew { warn("\(client) got this error, which is logged only once an hour: \(message)") }
    }
}
