import Backup

/// A table in a backup, and what a restore has done with it.
struct TableCopyReport: Encodable {
    enum Outcome: String, Encodable {
        case restored, notRequested, exists, deleted, incomplete, damaged
    }

    let table: String
    let items: Int
    let bytes: Int
    /// Absent in the report of a backup.
    let outcome: Outcome?

    init(_ file: TableFile, _ outcome: Outcome? = nil) {
        (table, items, bytes, self.outcome) = (file.table, file.itemCount, file.byteCount, outcome)
    }

    var sentence: String {
        let option: String = "--table \(table)"
        let predicate: String =
            switch outcome {
            case nil: "has \(Quantity.items(items)) in \(Quantity.bytes(UInt64(bytes)))"
            case .restored: "was restored with \(Quantity.items(items))"
            case .notRequested: "was left alone, because deleted items could return: \(option) restores it"
            case .exists: "was left alone, because it exists: \(option) --replace discards its items"
            case .deleted: "was left alone, because it was restored and deleted before: \(option) restores it"
            case .incomplete: "is incomplete since an earlier restore: \(option) repeats that"
            case .damaged: "was left alone, because its file in the backup is damaged"
            }
        return "table \(table) \(predicate)"
    }

    /// Returns the lines about some tables, and about those that the backup has omitted.
    static func text(of reports: [Self]?, omitted: [String]?) -> String {
        let lines: String = (reports ?? []).map { $0.sentence + "\n" }.joined()
        guard let omitted else { return lines }
        guard omitted != [BackedUpTables.all] else { return "the backup lacks all tables\n" }
        return lines + "the backup lacks these tables: \(omitted.joined(separator: ", "))\n"
    }
}

extension Quantity {
    static func items(_ number: Int) -> String {
        "\(count(UInt64(clamping: number))) \(number == 1 ? "item" : "items")"
    }
}
