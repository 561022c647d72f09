import ClusterBackup
import CommandSupport

/// A table or a database of the atomic Redis port in a backup, and the name or number that a restore gives it.
/// For a part of an archive, the file only gives its ID and its sizes.
package enum BackupPart {
    case database(DatabaseFile, as: Int? = nil)
    case table(TableFile, as: String? = nil)

    static func all(in manifest: BackupManifest) -> [BackupPart] {
        manifest.databases.map { .database($0) } + manifest.tables.files.map { .table($0) }
    }

    var isTable: Bool { if case .table = self { true } else { false } }

    var file: any ChunkedFile {
        switch self {
        case .database(let file, _): file
        case .table(let file, _): file
        }
    }

    /// Its name in the cluster, in words.
    var title: String {
        switch self {
        case .database(let file, let number): "atomic database \(number ?? file.database)"
        case .table(let file, let name): "table \(name ?? file.table)"
        }
    }

    var contents: String {
        switch self {
        case .database(let file, _): Quantity.keys(file.keyCount)
        case .table(let file, _): Quantity.items(file.itemCount)
        }
    }

    /// What to say if the backup lists it among its omissions too.
    var incompleteness: String { "the backup has only what was left of \(title) after a loss of data" }

    func isAmong(databases: [Int], tables: [String]) -> Bool {
        switch self {
        case .database(let file, _): databases.contains(file.database)
        case .table(let file, _): tables.contains(file.table)
        }
    }

    /// The options of `toystore restore` that select it.
    var options: String {
        func value(_ name: String) -> String { (name.hasPrefix("-") ? "=" : " ") + name }
        return switch self {
        case .database(let file, let number): "--atomic-db \(file.database)" + (number.map { " --as \($0)" } ?? "")
        case .table(let file, let name): "--table\(value(file.table))" + (name.map { " --as\(value($0))" } ?? "")
        }
    }
}
