import Causality
import ClusterBackup
import ClusterClient
import CommandSupport
import Coordinator
import DataExports
import FoundationEssentials
import NIOCore
import RDBFormat
import RedisCommands
import StateMachines

/// Imports into the shared Redis port, with plain writes.
///
/// It follows a command by copying its keys again. That can be repeated, works for commands with several keys, and
/// brings back a key that has expired here while its renewal was on the way.
final class SharedTarget: RedisTarget {
    /// A key as the source has it. One without a value is deleted.
    private struct Write: Sendable {
        let database: Int
        let name: ByteBuffer
        let key: ImportedKey
    }

    private enum Outcome: Sendable {
        case done(ImportedKey.Outcome)
        case rejected(Write, reason: String)
    }

    /// The highest `--max-value-size`.
    private static let valueByteLimit: Int = 7 << 20
    private static let portionBytes: Int = 4 << 20
    private static let abandonedLimit: Int = 4096
    private static let wholeDatabases: String = "at the shared port, only commands with keys are followed"

    private let bulk: BulkClient
    private let replaces: Bool
    private let options: RequestOptions
    private let fetcher: KeyFetcher?
    private let report: RedisImportReport
    private var portion: [ByteBuffer: Write] = [:]
    private var byteCount: Int = 0
    /// Keys that were left out. They are not fetched until they are replaced, as a large `DUMP` stalls the source.
    private var abandoned: Set<ByteBuffer> = []
    private var isLoaded: Bool = false

    init(bulk: BulkClient, replaces: Bool, options: RequestOptions, fetcher: KeyFetcher?, report: RedisImportReport) {
        (self.bulk, self.replaces, self.options, self.fetcher, self.report) = (bulk, replaces, options, fetcher, report)
    }

    func load(_ keys: SnapshotKeys) async throws {
        try keys.advance()
        while let key = keys.current {
            try await add(key.name, in: key.database) { key }
            if portion.isEmpty { keys.showProgress() }
            try keys.advance()
        }
        try await send()
        isLoaded = true
    }

    func apply(_ commands: [[ByteBuffer]], in database: Int) async throws {
        var changed: [Int: Set<ByteBuffer>] = [:]
        for command in commands {
            guard let names = try keys(of: command), !names.isEmpty else {
                report.omit(command: command, in: database, because: Self.wholeDatabases)
                continue
            }
            if ["del", "unlink", "set"].contains(command[0].keyword) {
                abandoned.subtract(names.compactMap { try? Self.key($0, in: database) })
            }
            changed[database, default: []].formUnion(names)
            if let other = ReplicatedCommand.destination(of: command) {
                changed[other, default: []].formUnion(names.suffix(1))
            }
        }
        for (number, all) in changed {
            let names: [ByteBuffer] = all.filter { (try? Self.key($0, in: number)).map(abandoned.contains) != true }
            for (name, fetched) in zip(names, try fetcher?.fetch(names, in: number) ?? []) {
                try await add(name, in: number) {
                    switch fetched {
                    case .absent: nil
                    case .refused(let reason): throw CommandError.refused(reason)
                    case .found(let payload): try payload.key(named: name, in: number)
                    }
                }
            }
        }
        while !portion.isEmpty { try await send() }
    }

    func flushAll() { report.omit(.command, ByteBuffer(string: "FLUSHALL"), because: Self.wholeDatabases) }

    func keepAlive() {}

    func finish() {}

    private func keys(of command: [ByteBuffer]) throws -> [ByteBuffer]? {
        guard let known = ValueCommand.named(command[0].keyword), command.count > 1 else {
            return try fetcher?.keys(of: command)
        }
        return stride(from: 1, to: known.keyStep > 0 ? command.count : 2, by: max(known.keyStep, 1)).map { command[$0] }
    }

    private static func key(_ name: ByteBuffer, in database: Int) throws(CommandError) -> ByteBuffer {
        guard (0..<Database.count).contains(database) else { throw .refused(DatabaseChoice.lackingDatabase) }
        return try Database(number: database).key(named: name.detached)
    }

    private func add(_ name: ByteBuffer, in database: Int, _ read: () throws -> RDBKey?) async throws {
        do {
            let (key, value): (ByteBuffer, ExportLine.Value?) = try (
                Self.key(name, in: database), read().flatMap(value)
            )
            guard value != nil || isLoaded else { return }
            portion[key] = Write(
                database: database, name: name.detached,
                key: ImportedKey(line: 0, key: key, values: value.map { [$0] } ?? []))
            byteCount += value?.value.count ?? 0
        } catch let error as CommandError {
            abandon(name, in: database, because: String(error.text.drop { $0 != " " }.dropFirst()))
        } catch let failure as RDBFailure where isLoaded {
            abandon(name, in: database, because: failure.reason)
        }
        if portion.count >= CopyRequest.itemTarget || byteCount >= Self.portionBytes { try await send() }
    }

    private func value(of key: RDBKey) throws -> ExportLine.Value? {
        let kind: ValueKind = ValueKind(key.value.kind)
        let bytes: ByteBuffer? = try kind.sharedValue(limit: Self.valueByteLimit, of: key.value.next)
        if let flaw = key.value.flaw { throw CommandError.refused(flaw) }
        if key.value.hasFieldExpiry { report.omitFieldExpiry(of: key.name, in: key.database) }
        return bytes?.withUnsafeReadableBytes {
            ExportLine.Value(
                value: Data($0), contentType: kind.contentType, expiresMilliseconds: key.expiry == 0 ? nil : key.expiry)
        }
    }

    private func abandon(_ name: ByteBuffer, in database: Int, because reason: String) {
        report.omit(key: name, in: database, because: reason)
        guard let key = try? Self.key(name, in: database) else { return }
        if abandoned.count < Self.abandonedLimit { abandoned.insert(key) }
        // Its earlier value must not pass for the current one.
        if isLoaded {
            portion[key] = Write(database: database, name: name, key: ImportedKey(line: 0, key: key, values: []))
        }
    }

    private func send() async throws {
        let writes: [Write] = Array(portion.values)
        (portion, byteCount) = ([:], 0)
        let mayExpire: Bool = writes.contains { $0.key.values.first?.expiresMilliseconds != nil }
        let time: UInt64 = mayExpire ? try await bulk.describeCluster().time : 0
        try await bulk.forEach(writes) {
            [bulk, options, replacing = replaces || isLoaded] (write) async throws(CommandFailure) -> Outcome in
            try await bulk.attempt(to: "write \(Key(bytes: write.name).quoted)") {
                (client) async throws(ClientFailure) in
                try await Self.perform(write, through: client, replacing: replacing, options: options, at: time)
            }
        } collect: { (outcome) throws(CommandFailure) in
            switch outcome {
            case .rejected(let write, let reason): abandon(write.name, in: write.database, because: reason)
            case .done where isLoaded, .done(.empty): break
            case .done(.unchanged): report.summary.unchanged += 1
            case .done(.expired): report.summary.expired += 1
            case .done(.written(let hasOthers)):
                report.summary.imported += 1
                report.summary.withSiblings += hasOthers ? 1 : 0
            }
        }
    }

    private static func perform(
        _ write: Write, through client: ToystoreClient, replacing: Bool, options: RequestOptions, at time: UInt64
    ) async throws(ClientFailure) -> Outcome {
        do throws(ClientFailure) {
            let outcome: ImportedKey.Outcome = try await write.key.write(
                to: client, replacing: replacing, options: options, at: time)
            guard replacing, outcome == .empty || outcome == .expired else { return .done(outcome) }
            let read: ReadResult = try await client.get(write.key.key, options: RequestOptions(readBefore: options))
            if !read.values.isEmpty {
                _ = try await client.perform(
                    PutRequest(key: write.key.key, content: .tombstone, seeing: read.seen, options: options))
            }
            return .done(outcome)
        } catch {
            switch error {
            case _ where write.key.values.isEmpty: throw error
            case .tooLarge, .failed(.tooLarge): return .rejected(write, reason: "\(error) (--max-value-size)")
            case .failed(.tooManySiblings): return .rejected(write, reason: "\(error)")
            default: throw error
            }
        }
    }
}
