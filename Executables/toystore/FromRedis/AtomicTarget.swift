import Backup
import NIOCore
import RDBFormat
import RedisCommands

/// Imports into the atomic Redis port. Each database gets its keys in one step.
///
/// The commands that follow are numbered, and the database stores the last number with their effect. So a request with
/// an unknown outcome is sent again, and each command runs once.
final class AtomicTarget: RedisTarget {
    private static let renewalInterval: Duration = .seconds(20)

    private let links: MemberLinks
    private let replaces: Bool
    private let follows: Bool
    private let report: RedisImportReport
    /// For each database that was filled, a `replay` without commands that has the next number.
    private var replays: [Int: CopyRequest] = [:]
    private var renewed: ContinuousClock.Instant = .now

    init(links: MemberLinks, replaces: Bool, follows: Bool, report: RedisImportReport) {
        (self.links, self.replaces, self.follows, self.report) = (links, replaces, follows, report)
    }

    func load(_ keys: SnapshotKeys, of databases: [Int]) async throws {
        for number in replaces ? [] : databases where try await links.database(number).survey().keyCount > 0 {
            throw Self.hasKeys(number).adding("Nothing was imported.")
        }
        if replaces || follows, keys.only == nil { await nameOthers(than: databases) }
        try keys.advance()
        while let number = keys.current?.database {
            guard replays[number] == nil else {
                throw CommandFailure(
                    .no, "the file has database \(number) in several places. Let Redis load it, and save it again.")
            }
            try await fill(number, from: keys)
        }
        for number in databases where replays[number] == nil { try await fill(number, from: keys) }
    }

    func apply(_ commands: [[ByteBuffer]], in database: Int) async throws {
        if replays[database] == nil { try await fill(database, from: nil) }
        var known: [[ByteBuffer]] = []
        for command in commands {
            if DatabaseCommand.named(command[0].keyword) == nil {
                report.omit(command: command, in: database, because: "it is not a command for one atomic database")
            } else {
                known.append(Self.withoutTrimmingLimit(command))
            }
        }
        try await replay(known[...], in: database)
    }

    func flushAll() async throws {
        for number in replays.keys.sorted() { try await replay([.words("FLUSHDB")], in: number) }
    }

    func keepAlive() async throws {
        guard follows, renewed + Self.renewalInterval < .now else { return }
        renewed = .now
        for number in replays.keys { try await replay([], in: number) }
    }

    func finish() async throws {
        guard follows else { return }
        for (number, request) in replays {
            try await links.database(number).send(CopyRequest(.unfollow, in: number, copy: request.copy))
        }
    }

    private static func hasKeys(_ number: Int) -> CommandFailure {
        CommandFailure(.usage, "atomic database \(number) has keys. --replace discards all of them.")
    }

    /// They may be another application's, or be left from an earlier import. A token may not see them all.
    private func nameOthers(than databases: [Int]) async {
        for number in AtomicDatabase.numbers where !databases.contains(number) {
            if (try? await links.database(number).survey().keyCount) ?? 0 > 0 { report.keep(database: number) }
        }
    }

    /// Without keys, it is for a database that the snapshot has lacked, and discards nothing.
    private func fill(_ number: Int, from keys: SnapshotKeys?) async throws {
        let database: AtomicDatabase = try links.database(number)
        let isInstalled: Bool = try await database.install(replacing: replaces && keys != nil) { draft in
            let writer: DraftWriter = try await DraftWriter(to: draft, of: database) { [self] in
                keys?.showProgress()
                try await keepAlive()
            }
            while let key = keys?.current, key.database == number {
                try await write(key, with: writer)
                try keys?.advance()
            }
            try await writer.send()
            if follows { try await database.sendPatiently(CopyRequest(.follow, in: number, copy: draft)) }
            replays[number] = CopyRequest(.replay, in: number, copy: draft)
        }
        guard isInstalled || keys != nil else {
            throw CommandFailure(
                .usage,
                "the server has begun to use database \(number), and \(database.name) has other keys. Flush it, or "
                    + "name one database in the URL.")
        }
        guard isInstalled else { throw Self.hasKeys(number) }
    }

    private func write(_ key: RDBKey, with writer: DraftWriter) async throws {
        // A command that follows the snapshot may have renewed the key.
        guard follows || key.expiry == 0 || key.expiry > links.cluster.time else { return report.summary.expired += 1 }
        if let flaw = try await writer.add(key) { return report.omit(key: key.name, in: key.database, because: flaw) }
        report.summary.imported += 1
        if key.value.hasFieldExpiry { report.omitFieldExpiry(of: key.name, in: key.database) }
    }

    /// Runs commands in one step. If that is refused, it finds those that are the reason by bisection.
    private func replay(_ commands: ArraySlice<[ByteBuffer]>, in number: Int) async throws {
        guard var request = replays[number] else { return }
        let database: AtomicDatabase = try links.database(number)
        for command in commands { request.bytes.writeStrings(command) }
        func halve() async throws {
            try await replay(commands.prefix(commands.count / 2), in: number)
            try await replay(commands.dropFirst(commands.count / 2), in: number)
        }
        if commands.count > 1, request.bytes.readableBytes > CopyRequest.itemByteLimit { return try await halve() }
        do {
            guard try await database.sendPatiently(request).installed == request.copy else {
                throw CommandFailure(
                    .cannotServe,
                    "\(database.name) has stopped following: it was replaced, or the import has paused for minutes.")
            }
        } catch let failure as CommandFailure where failure.status == .usage && !commands.isEmpty {
            guard commands.count == 1 else { return try await halve() }
            let reason: Substring = failure.message.trimmingPrefix("\(database.name): ").dropLast()
            report.omit(command: commands[commands.startIndex], in: number, because: String(reason))
        }
        replays[number]?.number += UInt64(commands.count)
    }

    /// Redis makes the trimming of a stream exact for its replicas, but leaves a `LIMIT` that only they accept.
    private static func withoutTrimmingLimit(_ command: [ByteBuffer]) -> [ByteBuffer] {
        guard ["xadd", "xtrim"].contains(command[0].keyword) else { return command }
        var index: Int = 2
        while index + 1 < command.count {
            switch command[index].keyword {
            case "limit": return Array(command[..<index] + command[(index + 2)...])
            case "maxlen", "minid": index += command[index + 1].keyword == "=" ? 3 : 2
            case "nomkstream": index += 1
            default: return command
            }
        }
        return command
    }
}
