import ClusterBackup
import CommandSupport
import StateMachines

/// Copies the tables into the directory of a backup.
struct TableBackup {
    let links: MemberLinks
    let directory: BackupDirectory
    /// Whether a table that cannot be read is left out, or copied without its lost items.
    let isPartial: Bool
    let rate: ByteRate?
    let snapshot: RemoteSnapshot
    /// The files that the directory has.
    let earlier: [TableFile]

    /// Copies the tables, and adds them to a manifest. Returns why some are not from the snapshot, if any are not.
    func add(to manifest: inout BackupManifest, on console: Console) async throws -> String? {
        var tables: [(table: RemoteTable, pinned: TableDefinition?)] = []
        var lack: String?
        do {
            do {
                tables = try await snapshot.tables().map { (RemoteTable($0.name, through: links), $0.definition) }
            } catch let found as RemoteSnapshot.Lack {
                lack = try snapshot.tolerate(found)
                tables = try await TableClient(links).tables().map { ($0, nil) }
            }
        } catch {
            try tolerate(error, to: "list the tables", on: console)
            manifest.tables.omitted = [BackedUpTables.all]
        }
        for (table, pinned) in tables {
            do {
                guard let (file, found) = try await copy(table, pinned: pinned, on: console) else {
                    let deletion = RemoteSnapshot.Lack(reason: "the table \(table.name) was deleted while it was read")
                    lack = try lack ?? snapshot.tolerate(deletion)
                    continue
                }
                lack = lack ?? found.lack
                manifest.tables.files.append(file)
                if !found.gaps.isEmpty { manifest.tables.omitted.append(table.name) }
                for gap in found.gaps { console.remark("toystore: \(gap)\n") }
            } catch {
                try tolerate(error, to: "read the table \(table.name)", on: console)
                manifest.tables.omitted.append(table.name)
            }
        }
        return lack
    }

    /// Throws unless the backup can go on without what has failed.
    private func tolerate(_ error: any Error, to purpose: String, on console: Console) throws {
        try Task.checkCancellation()
        guard !(error is BackupFailure || error is RemoteSnapshot.Lack) else { throw error }
        let failure: CommandFailure = CommandFailure(error, to: purpose)
        guard isPartial else {
            throw failure.adding(
                "An earlier backup in the directory is unchanged. In a new one, --partial saves what can be read.")
        }
        console.remark(failure.line)
    }

    /// Returns `nil` if the snapshot does not give the table, and the live one is deleted before it is copied.
    private func copy(_ table: RemoteTable, pinned: TableDefinition?, on console: Console) async throws -> (
        TableFile, TableScan.Outcome
    )? {
        guard let definition = try await pinned == nil ? table.definition() : pinned else { return nil }
        var file: TableFile = TableFile(table: table.name, id: .random(in: 0 ... .max))
        try file.append(ByteBuffer(bytes: definition.json.bytes), isLast: false, in: directory)
        var began: ContinuousClock.Instant = .now
        let scan = TableScan(
            table: table, definition: definition, snapshot: pinned == nil ? nil : snapshot, skipsLoss: isPartial)
        let found: TableScan.Outcome
        do {
            found = try await scan.run(on: console) { items in
                let chunk: ByteBuffer = ByteBuffer(bytes: JSONSlice(elements: items).bytes)
                try file.append(chunk, isLast: false, in: directory)
                try await rate?.pause(after: chunk.readableBytes, since: began)
                began = .now
            }
        } catch {
            guard !(error is BackupFailure), try await table.definition() == nil else { throw error }
            return nil
        }
        file.itemCount = found.count
        try file.append(ByteBuffer(string: "[]"), isLast: true, in: directory)
        return (try file.checked(preferring: earlier.first { $0.table == table.name }, in: directory), found)
    }
}
