import ArgumentParser
import Backup

/// The options with which a restore takes only some tables and databases of a backup.
struct PartSelection: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Restore only this database of the atomic Redis port, if it has no keys. Can be repeated.",
            valueName: "number"),
        transform: AtomicDatabase.parse)
    var atomicDb: [Int] = []
    @Option(
        help: ArgumentHelp(
            "Restore only this table, if the cluster does not have it. Can be repeated.", valueName: "name"),
        transform: TableName.parse)
    var table: [String] = []
    @Option(
        name: .customLong("as"),
        help: ArgumentHelp(
            "Give one table another name and no time to live, or one database another number.", valueName: "name"))
    var newName: String?
    @Flag(help: "With --atomic-db or --table: replace what the cluster has there, in one step.")
    var replace: Bool = false
    @Flag(help: "With --table: if lost data is in the way, do what repair --accept-loss does, to all tables.")
    var acceptLoss: Bool = false

    var isEmpty: Bool { atomicDb.isEmpty && table.isEmpty }

    func check() throws(CommandFailure) {
        guard !replace || !isEmpty else { throw CommandFailure(.usage, "--replace needs --atomic-db or --table.") }
        guard !acceptLoss || !isEmpty else {
            throw CommandFailure(.usage, "--accept-loss needs --table. See also toystore repair --accept-loss.")
        }
        guard let newName else { return }
        guard atomicDb.count + table.count == 1 else {
            throw CommandFailure(.usage, "--as needs exactly one --atomic-db or --table.")
        }
        do {
            if table.isEmpty { _ = try AtomicDatabase.parse(newName) } else { _ = try TableName.parse(newName) }
        } catch {
            throw CommandFailure(.usage, "--as: \(error)")
        }
    }

    /// Returns the selected parts, each once. Throws if the backup lacks one.
    func parts(in manifest: BackupManifest) throws(CommandFailure) -> [BackupPart] {
        for number in atomicDb where !manifest.databases.contains(where: { $0.database == number }) {
            throw CommandFailure(
                .no, "the backup has no keys of atomic database \(number). See toystore backup --verify.")
        }
        for name in table where !manifest.tables.files.contains(where: { $0.table == name }) {
            throw CommandFailure(.no, "the backup does not have the table \(name). See toystore backup --verify.")
        }
        let databases: [BackupPart] = manifest.databases.filter { atomicDb.contains($0.database) }.map {
            .database($0, as: newName.flatMap { Int($0) })
        }
        return databases + manifest.tables.files.filter { table.contains($0.table) }.map { .table($0, as: newName) }
    }
}
