import Backup
import Causality
import ClusterClient
import Coordinator
import Ring
import StateMachines

/// Restores tables, which are never merged. A table has a mark among its tags until it is complete.
///
/// A deleted table leaves no trace. So the restore leaves the tombstone of a key for each table, by which a later one
/// knows not to revive it. Once the cluster has reaped that, every restore needs `--revive` anyway.
struct TableRestore {
    static let advice: String = "The table may be incomplete: run the command again."
    private static let tagLimit: Int = 50

    private let backup: CheckedBackup
    private let links: MemberLinks
    /// A table counts as empty if it does not exist, or is incomplete.
    private let permission: DatabaseRestore.Permission
    private let rate: ByteRate?
    private var restoredBefore: Set<String> = []

    init(backup: CheckedBackup, links: MemberLinks, permission: DatabaseRestore.Permission, rate: ByteRate?) {
        (self.backup, self.links, self.permission, self.rate) = (backup, links, permission, rate)
    }

    /// Reads the tombstones. This comes first, because they may be reaped during the restore.
    mutating func recallEarlierRestores() async throws {
        for file in backup.manifest.tables.files where permission == .unused {
            try links.require(.tables, to: "restore tables")
            if try await !links.contact.get(tombstone(of: file)).context.context.isEmpty {
                restoredBefore.insert(file.table)
            }
        }
    }

    func restore(_ file: TableFile, on console: Console) async throws -> TableCopyReport {
        guard !backup.isDamaged(file) else { return TableCopyReport(file, .damaged) }
        let table: RemoteTable = try RemoteTable(file.table, through: links)
        let current: TableDefinition? = try await table.definition()
        switch (permission, current?.isIncomplete) {
        case (.all, _): break
        case (_, false): return TableCopyReport(file, .exists)
        case (.nothing, let isIncomplete):
            return TableCopyReport(file, isIncomplete == nil ? .notRequested : .incomplete)
        case (.unused, nil) where restoredBefore.contains(file.table): return TableCopyReport(file, .deleted)
        case (.unused, _), (.empty, _): break
        }
        try await clear(table, current)
        do {
            try await create(table, from: file, on: console)
        } catch {
            throw CommandFailure(error, to: "restore the table \(table.name)").adding(Self.advice)
        }
        return TableCopyReport(file, .restored)
    }

    /// It has the cluster's ID, because a backup takes tombstones along to other clusters.
    private func tombstone(of file: TableFile) -> ByteBuffer {
        ByteBuffer(string: "toystore/restored-tables/\(links.cluster.configuration.clusterID)/\(file.table)")
    }

    /// Deletes a table if it exists, and waits until its name is free.
    private func clear(_ table: RemoteTable, _ current: TableDefinition?) async throws {
        if let current {
            if current.isIncomplete, current.isProtected {
                try await table.call("UpdateTable", [("DeletionProtectionEnabled", JSONSlice("false"))])
            }
            try await table.call("DeleteTable")
        }
        let end: ContinuousClock.Instant = .now + links.timeout
        while try await table.describe() != nil {
            guard .now < end else {
                throw CommandFailure(
                    .cannotServe, "the table \(table.name) is still being deleted. Run the command again.")
            }
            try await Task.sleep(for: .milliseconds(200))
        }
    }

    private func create(_ table: RemoteTable, from file: TableFile, on console: Console) async throws {
        var offset: Int = 0
        func nextChunk() throws(BackupFailure) -> JSONSlice? {
            try file.chunk(at: &offset, in: backup.directory).map { JSONSlice(bytes: Array($0.readableBytesView)[...]) }
        }
        guard let definition = try nextChunk().map(TableDefinition.init) else { throw BackupFailure.misread(file.name) }
        // If the table has no room for another tag, the mark borrows the key of its last one.
        var tags: [JSONSlice] = definition.tags
        let lender: JSONSlice? = tags.count == Self.tagLimit ? tags.popLast() : nil
        let markKey: JSONSlice = lender?["Key"] ?? JSONSlice(string: "toystore:restore")
        tags.append(JSONSlice(members: [("Key", markKey), ("Value", TableDefinition.incompleteMark)]))
        let created: JSONSlice? = try await table.call(
            "CreateTable", definition.creation + [("Tags", JSONSlice(elements: tags))])["TableDescription"]
        if let attribute = definition.expiryAttribute {
            let expiry: JSONSlice = JSONSlice(members: [("Enabled", JSONSlice("true")), ("AttributeName", attribute)])
            try await table.call("UpdateTimeToLive", [("TimeToLiveSpecification", expiry)])
        }

        let progress: BackupProgress = BackupProgress("restoring \(table.name)", byteCount: file.byteCount, on: console)
        defer { progress.end() }
        var (writer, count): (ItemWriter, Int) = (ItemWriter(into: table, definition), 0)
        while let chunk = try nextChunk() {
            let began: ContinuousClock.Instant = .now
            for item in chunk.elements {
                count += 1
                try await writer.add(item, number: count)
            }
            progress.advance(by: chunk.bytes.count)
            try await rate?.pause(after: chunk.bytes.count, since: began)
        }
        try await writer.flush()
        guard count == file.itemCount else { throw BackupFailure.misread(file.name) }
        guard try await table.describe()?["TableId"] == created?["TableId"] else {
            throw CommandFailure(
                .cannotServe, "the table \(table.name) was deleted meanwhile, perhaps by another restore.")
        }

        if !backup.manifest.isOf(links.cluster) { try await links.contact.delete(tombstone(of: file)) }
        let (operation, field): (String, String) =
            lender == nil ? ("UntagResource", "TagKeys") : ("TagResource", "Tags")
        try await table.client.call(
            operation, [("ResourceArn", created?["TableArn"]), (field, JSONSlice(elements: [lender ?? markKey]))])
    }
}
