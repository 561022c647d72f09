import Backup
import StateMachines

/// Copies the tables into the directory of a backup.
struct TableBackup {
    let links: MemberLinks
    let directory: BackupDirectory
    /// Whether a table that cannot be read is left out, or copied without its lost items.
    let isPartial: Bool
    let rate: ByteRate?

    func add(to manifest: inout BackupManifest, on console: Console) async throws {
        guard manifest.hasGroups else { return }
        guard manifest.scope == nil else { return manifest.tables.omitted = [BackedUpTables.all] }
        var tables: [RemoteTable] = []
        do {
            tables = try await TableClient(links).tables()
        } catch {
            try tolerate(error, to: "list the tables", on: console)
            manifest.tables.omitted = [BackedUpTables.all]
        }
        for table in tables {
            do {
                guard let (file, gaps) = try await copy(table, on: console) else { continue }
                manifest.tables.files.append(file)
                if !gaps.isEmpty { manifest.tables.omitted.append(table.name) }
                for gap in gaps { console.remark("toystore: \(gap)\n") }
            } catch {
                try tolerate(error, to: "read the table \(table.name)", on: console)
                manifest.tables.omitted.append(table.name)
            }
        }
    }

    /// Throws unless the backup can go on without what has failed.
    private func tolerate(_ error: any Error, to purpose: String, on console: Console) throws {
        try Task.checkCancellation()
        guard !(error is BackupFailure) else { throw error }
        let failure: CommandFailure = CommandFailure(error, to: purpose)
        guard isPartial else {
            throw failure.adding(
                "An earlier backup in the directory is unchanged. In a new one, --partial saves what can be read.")
        }
        console.remark(failure.line)
    }

    /// Returns `nil` if the table is deleted before it is copied.
    private func copy(_ table: RemoteTable, on console: Console) async throws -> (TableFile, gaps: [String])? {
        guard let definition = try await table.definition() else { return nil }
        var file: TableFile = TableFile(table: table.name, id: .random(in: 0 ... .max))
        try file.append(ByteBuffer(bytes: definition.json.bytes), isLast: false, in: directory)
        var began: ContinuousClock.Instant = .now
        let scan = TableScan(table: table, definition: definition, skipsLoss: isPartial)
        let found: (count: Int, gaps: [String])
        do {
            found = try await scan.run(on: console) { items in
                let chunk: ByteBuffer = ByteBuffer(bytes: JSONSlice(elements: items).bytes)
                try file.append(chunk, isLast: false, in: directory)
                try await rate?.pause(after: chunk.readableBytes, since: began)
                began = .now
            }
        } catch {
            guard try await table.definition() == nil else { throw error }
            return nil
        }
        file.itemCount = found.count
        try file.append(ByteBuffer(string: "[]"), isLast: true, in: directory)
        guard file.damage(in: directory) == nil else { throw BackupFailure.misread(file.name) }
        return (file, found.gaps)
    }
}
