import ClusterBackup
import CommandSupport
import Coordinator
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
    /// The number that the only imported database gets. All other numbers in this class are those of the source.
    private let destination: Int?
    private let replaces: Bool
    private let follows: Bool
    private let report: RedisImportReport
    /// For each database that was filled, a `replay` without commands that has the next number.
    private var replays: [Int: CopyRequest] = [:]
    private var renewed: ContinuousClock.Instant = .now

    init(links: MemberLinks, destination: Int?, replaces: Bool, follows: Bool, report: RedisImportReport) {
        (self.links, self.replaces, self.follows, self.report) = (links, replaces, follows, report)
        self.destination = destination
    }

    func load(_ keys: SnapshotKeys) async throws {
        let databases = keys.choice.databases
        for number in replaces ? [] : databases where try await target(of: number).survey().keyCount > 0 {
            throw hasKeys(number).adding("Nothing was imported.")
        }
        if replaces || follows, keys.choice.only == nil, destination == nil { await nameOthers(than: databases) }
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
        for command in commands.map({ ReplicatedCommand.forClient($0, in: database) }) {
            if DatabaseCommand.named(command[0].keyword) == nil || ReplicatedCommand.destination(of: command) != nil {
                report.omit(command: command, in: database, because: "it is not a command for one atomic database")
            } else {
                known.append(command)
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
            try await target(of: number).send(CopyRequest(.unfollow, in: request.database, copy: request.copy))
        }
    }

    private func target(of number: Int) -> AtomicDatabase { links.database(destination ?? number) }

    private func hasKeys(_ number: Int) -> CommandFailure {
        CommandFailure(
            .usage,
            "atomic database \(destination ?? number) has keys. --replace discards all of them. To keep them, name an "
                + "empty database with --atomic-db.")
    }

    /// They may be another application's, or be left from an earlier import. A token may not see them all.
    private func nameOthers(than databases: [Int]) async {
        for number in AtomicDatabase.numbers where !databases.contains(number) {
            if (try? await target(of: number).survey().keyCount) ?? 0 > 0 { report.keep(database: number) }
        }
    }

    /// Without keys, it is for a database that the snapshot has lacked, and discards nothing.
    private func fill(_ number: Int, from keys: SnapshotKeys?) async throws {
        let database: AtomicDatabase = target(of: number)
        let isInstalled: Bool = try await database.install(replacing: replaces && keys != nil) { draft in
            let empty = CopyRequest(.mergeKeys, in: database.number, copy: draft)
            var limits = try await database.offer(empty).mapError {
                $0.failure.adding("An import from Redis needs members of the same release as toystore.")
            }.get()
            let valueBytes: Int = limits.bytes.readInteger() ?? 0
            func send(_ request: CopyRequest) async throws {
                if case .failure(let refusal) = try await database.offer(request) { throw refusal.failure }
                keys?.showProgress()
                try await self.keepAlive()
            }
            var writer = DraftWriter(empty, send: send)
            while let key = keys?.current, key.database == number {
                try await write(key, with: &writer, valueBytes: valueBytes)
                try keys?.advance()
            }
            try await writer.flush()
            if follows { try await send(CopyRequest(.follow, in: database.number, copy: draft)) }
            replays[number] = CopyRequest(.replay, in: database.number, copy: draft)
        }
        guard isInstalled || keys != nil else {
            throw CommandFailure(
                .usage,
                "the server has begun to use database \(number), and \(database.name) has other keys. Flush it, or "
                    + "name one database in the URL.")
        }
        guard isInstalled else { throw hasKeys(number) }
    }

    private func write(_ key: RDBKey, with writer: inout DraftWriter, valueBytes: Int) async throws {
        // A command that follows the snapshot may have renewed the key.
        guard follows || key.expiry == 0 || key.expiry > links.cluster.time else { return report.summary.expired += 1 }
        guard key.name.readableBytes <= RequestLimits.keyBytes else {
            return report.omit(
                key: key.name, in: key.database, because: "a key has at most \(RequestLimits.keyBytes) bytes")
        }
        let part = KeyPart(name: key.name, kind: ValueKind(key.value.kind), expiry: key.expiry, continues: false)
        var flaw: String?
        try await writer.write(part) {
            let item = try key.value.next()
            flaw = key.value.flaw ?? item?.flaw(valueBytes: valueBytes)
            return flaw == nil ? item?.strings : nil
        }
        if let flaw {
            // A key without items removes what has been written of it.
            try await writer.write(part) { nil }
            return report.omit(key: key.name, in: key.database, because: flaw)
        }
        report.summary.imported += 1
        if key.value.hasFieldExpiry { report.omitFieldExpiry(of: key.name, in: key.database) }
    }

    /// Runs commands in one step. If that is refused, it finds those that are the reason by bisection.
    private func replay(_ commands: ArraySlice<[ByteBuffer]>, in number: Int) async throws {
        guard var request = replays[number] else { return }
        let database: AtomicDatabase = target(of: number)
        for command in commands { request.bytes.writeStrings(command) }
        func halve() async throws {
            try await replay(commands.prefix(commands.count / 2), in: number)
            try await replay(commands.dropFirst(commands.count / 2), in: number)
        }
        if commands.count > 1, request.bytes.readableBytes > CopyRequest.itemByteLimit { return try await halve() }
        switch try await database.offer(request) {
        case .success(let answer):
            guard answer.installed == request.copy else {
                throw CommandFailure(
                    .cannotServe,
                    "\(database.name) has stopped following: it was replaced, or the import has paused for minutes.")
            }
        case .failure(let refusal):
            guard let command = commands.first else { throw refusal.failure }
            guard commands.count == 1 else { return try await halve() }
            report.omit(command: command, in: number, because: refusal.reason)
        }
        replays[number]?.number += UInt64(commands.count)
    }
}
