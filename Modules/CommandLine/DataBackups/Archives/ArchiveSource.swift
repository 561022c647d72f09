import AccessControl
import Causality
import ClusterArchive
import ClusterBackup
import CommandSupport
import DynamoProtocol
import GroupSnapshots
import RedisCommands
import ReplicaSync
import Ring
import Standby
import StateMachines
import TableEngine
import TableItems

/// A point of an archive as the source of a restore.
package final class ArchiveSource: RestoreSource {
    package private(set) var parts: [BackupPart] = []
    private let label: ArchiveLabel
    private let found: PointSearch.Found
    private let wanted: [PartRows]
    private let console: Console
    private var point: PointReport
    private var keyBytes: Int = 0

    /// Chooses the point, and reads all that the restore needs of it once.
    package static func open(
        _ archive: OpenArchive, at choice: PointOptions, for scope: RestoreScope, with options: RestoreOptions,
        through links: MemberLinks, on console: Console
    ) async throws -> ArchiveSource {
        guard links.cluster.membership.role != .standby else {
            throw CommandFailure(.usage, "the cluster is a standby. Give --follow, or run toystore promote first.")
        }
        let found = try await find(choice, in: archive, for: scope, with: options, through: links)
        console.remark("reading \(found.report.title)\n")
        let prefix: ByteBuffer = if case .prefix(let prefix, _) = scope { prefix } else { ByteBuffer() }
        let wanted = try await PartRows.prepare(
            found.parts.filter { $0.id != .tokens || !options.noTokens }, under: prefix, at: found.manifest,
            in: archive, on: console)
        let source = ArchiveSource(wanted, at: found, of: archive.label, on: console)
        try await source.check(at: links.cluster.time)
        for number in options.selection.atomicDb
        where !source.parts.contains(where: { $0.isAmong(databases: [number], tables: []) }) {
            throw CommandFailure(
                .no, "atomic database \(number) had no keys at \(found.report.time). Give another time with --at.")
        }
        return source
    }

    private init(_ wanted: [PartRows], at found: PointSearch.Found, of label: ArchiveLabel, on console: Console) {
        self.wanted = wanted
        self.found = found
        self.label = label
        self.console = console
        point = found.report
        let sites: [String] = found.manifest.contents.lackedSites
        if !sites.isEmpty, wanted.contains(where: { $0.part.id == .keys }) { point.lackedSites = sites }
    }

    package var report: RestoreReport { RestoreReport(point) }

    package func isOf(_ cluster: ClusterDescription) -> Bool { cluster.configuration.clusterID == label.clusterID }

    /// Damage has stopped the restore before.
    package func isDamaged(_: BackupPart) -> Bool { false }

    package func plan(into cluster: ClusterDescription, with contents: RestorePlan.Contents, choice: RestorePlan.Choice)
        throws(RestoreRefusal) -> RestorePlan
    {
        try RestorePlan(forArchiveOf: label.clusterID, into: cluster, with: contents, choice: choice)
    }

    package func begin(by rule: OverwriteRule, through links: MemberLinks) async throws {
        guard rule.mayFill else { return }
        let own = RestoreClaim(time: found.manifest.point.time, keepsExpiry: found.keepsExpiry)
        try await ApplyClient(links).claim(own, for: label.id)?.check(found.manifest.point)
    }

    package func tokens() async throws -> AccessLedger? {
        var content: ByteBuffer?
        try await rows { $0.id == .tokens }.forEachBatch { content = $0.first?.value }
        guard var content else { return nil }
        guard let stored = try? StoredAccess(decoding: &content) else {
            throw CommandFailure(
                .no, "the tokens of the archive are of a later release. --no-tokens does without them.")
        }
        return stored.ledger
    }

    package func forEachKeyBatch(_ activity: String, at rate: ByteRate?, _ body: ([TransferEntry]) async throws -> Void)
        async throws
    {
        let pace = RestorePace(rate: rate, progress: BackupProgress(activity, byteCount: keyBytes, on: console))
        defer { pace.progress.end() }
        try await rows { $0.id == .keys }.forEachBatch { batch in
            try await pace.send(Self.byteCount(of: batch)) { try await body(batch.map(Self.entry)) }
        }
    }

    package func forEachChunk(of file: DatabaseFile, at pace: RestorePace, _ body: (ByteBuffer) async throws -> Void)
        async throws
    {
        try await rows { $0.id == .database(file.database) }.forEachBatch { batch in
            var chunk = ByteBuffer()
            for row in batch {
                chunk.writePrefixed(row.key)
                chunk.writePrefixed(row.value ?? ByteBuffer())
            }
            try await pace.send(Self.byteCount(of: batch)) { try await body(chunk) }
        }
    }

    package func target(for file: TableFile, as name: String?, through links: MemberLinks) async throws
        -> any RestoreTarget
    {
        let items = try rows { $0.name == file.table }
        let keepsExpiry = found.keepsExpiry && name == nil
        let dropped: String? = keepsExpiry ? nil : try items.part.table().schema.expiry?.attribute
        let table = try items.part.table(named: name, keepsExpiry: keepsExpiry)
        if table.asksForEncryption { console.remark(onEncryptionOf: table.schema.name, through: links) }
        return try await ArchivedTableRestore(table, from: items, source: file.id, through: links) {
            self.point.timeToLiveOff[table.schema.name] = dropped
            if items.part.hasStream { self.point.streamsOff.append(table.schema.name) }
        }
    }

    private static func find(
        _ choice: PointOptions, in archive: OpenArchive, for scope: RestoreScope, with options: RestoreOptions,
        through links: MemberLinks
    ) async throws -> PointSearch.Found {
        let search = PointSearch(archive: archive, now: links.cluster.time)
        let selection = options.selection
        switch scope {
        case .prefix:
            return try await search.point(for: [.part(.keys)], at: choice.at)
        case .parts:
            if let name = choice.namedBackup { return try await search.point(ofBackup: name, of: selection.table[0]) }
            let databases: [PointScope] = selection.atomicDb.map { .part(.database($0)) }
            return try await search.point(for: databases + selection.table.map(PointScope.table), at: choice.at)
        case .everything:
            // A refusal comes before the long reading.
            _ = try RestorePlan(
                forArchiveOf: archive.label.clusterID, into: links.cluster, with: .nothing,
                choice: RestorePlan.Choice(revives: options.revive))
            guard options.revive != false, let claim = try await ApplyClient(links).claim(nil, for: archive.label.id)
            else { return try await search.point(for: [.everything], at: choice.at) }
            return try await search.point(of: claim, at: choice.at)
        }
    }

    /// Reads all rows, and counts them, because a manifest knows only those of a base.
    private func check(at now: UInt64) async throws {
        let progress = BackupProgress("checking", byteCount: wanted.reduce(0) { $0 + $1.storedBytes }, on: console)
        defer { progress.end() }
        for rows in wanted {
            let id = label.source(of: rows.part.id, at: found.manifest)
            switch rows.part.id {
            case .tokens: break
            case .keys:
                try await rows.forEachBatch(progress: progress) { batch in
                    keyBytes += Self.byteCount(of: batch)
                    point.expiredKeys += try batch.map(Self.entry).count { $0.object.hasOnlyExpiredValues(at: now) }
                }
            case .database(let number):
                var keyCount = 0
                var byteCount = 0
                try await rows.forEachBatch(progress: progress) { batch in
                    byteCount += Self.byteCount(of: batch)
                    keyCount += batch.count { LastingRows.isRecord($0.key) }
                    point.expiredKeys += batch.count { LastingRows.isExpiry($0.key, before: now) }
                }
                var file = DatabaseFile(database: number, id: id, keyCount: keyCount)
                file.byteCount = byteCount
                if keyCount > 0 { parts.append(.database(file)) }
            case .table:
                var file = TableFile(table: try rows.part.table().schema.name, id: id)
                try await rows.forEachBatch(progress: progress) { batch in
                    file.itemCount += batch.count
                    for row in batch { file.byteCount += row.value?.readableBytes ?? 0 }
                }
                parts.append(.table(file))
            }
        }
        parts = parts.filter { !$0.isTable } + parts.filter(\.isTable).sorted { $0.title < $1.title }
    }

    private func rows(where isWanted: (ArchivedPart) -> Bool) throws -> PartRows {
        guard let rows = wanted.first(where: { isWanted($0.part) }) else {
            throw ArchiveFailure(.damaged, "the manifest of point \(point.number) lacks a part: choose another time")
        }
        return rows
    }

    private static func byteCount(of rows: [ChangedRow]) -> Int { rows.reduce(0) { $0 + PartRows.byteCount(of: $1) } }

    private static func entry(_ row: ChangedRow) throws -> TransferEntry {
        guard var bytes = row.value, let object = try? Object(decoding: &bytes) else {
            throw ArchiveFailure(.invalid, "this release cannot read the archive's plain keys: use a later one")
        }
        // Ballots mean nothing in another cluster, or after the time of the point.
        return TransferEntry(key: row.key, object: object.visible)
    }
}
