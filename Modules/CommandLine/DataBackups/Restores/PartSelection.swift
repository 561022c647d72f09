import ArgumentParser
import ClusterBackup
import CommandSupport

/// The options with which a restore takes only some tables and databases.
package struct PartSelection: ParsableArguments {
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
            "Give one table another name and no time to live, one database another number, or the keys of "
                + "--as-writes another prefix.", valueName: "name"))
    var newName: String?
    @Flag(help: "Replace the table or the database in one step, or with --as-writes the values that the keys have.")
    var replace: Bool = false
    @Flag(help: "With --table: if lost data is in the way, do what repair --accept-loss does, to all tables.")
    var acceptLoss: Bool = false

    package init() {}

    var isEmpty: Bool { atomicDb.isEmpty && table.isEmpty }

    func check(hasPrefix: Bool) throws(CommandFailure) {
        guard !replace || !isEmpty || hasPrefix else {
            throw CommandFailure(.usage, "--replace needs --atomic-db, --table or --as-writes.")
        }
        guard !acceptLoss || !isEmpty else {
            throw CommandFailure(.usage, "--accept-loss needs --table. See also toystore repair --accept-loss.")
        }
        guard let newName, !hasPrefix else { return }
        guard atomicDb.count + table.count == 1 else {
            throw CommandFailure(.usage, "--as needs exactly one --atomic-db, --table or --as-writes.")
        }
        do {
            if table.isEmpty { _ = try AtomicDatabase.parse(newName) } else { _ = try TableName.parse(newName) }
        } catch {
            throw CommandFailure(.usage, "--as: \(error)")
        }
    }

    /// Throws if a backup lacks a selected part.
    func checkPresence(in manifest: BackupManifest) throws(CommandFailure) {
        for number in atomicDb where !manifest.databases.contains(where: { $0.database == number }) {
            throw CommandFailure(
                .no, "the backup has no keys of atomic database \(number). See toystore backup --verify.")
        }
        for name in table where !manifest.tables.files.contains(where: { $0.table == name }) {
            throw CommandFailure(.no, "the backup does not have the table \(name). See toystore backup --verify.")
        }
    }

    /// Returns the selected parts, each once.
    func parts(among all: [BackupPart]) -> [BackupPart] {
        all.filter { $0.isAmong(databases: atomicDb, tables: table) }.map { part -> BackupPart in
            switch part {
            case .database(let file, _): .database(file, as: newName.flatMap { Int($0) })
            case .table(let file, _): .table(file, as: newName)
            }
        }
    }
}
