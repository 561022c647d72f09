import Backup

/// A database of the atomic Redis port in a backup, and what a restore has done with it.
struct DatabaseReport: Encodable {
    enum Outcome: String, Encodable {
        case restored, notRequested, hasKeys, emptied, damaged
    }

    let database: Int
    let keys: Int
    let bytes: Int
    /// Absent in the report of a backup.
    let outcome: Outcome?

    init(_ file: DatabaseFile, _ outcome: Outcome? = nil) {
        (database, keys, bytes, self.outcome) = (file.database, file.keyCount, file.byteCount, outcome)
    }

    var sentence: String {
        let option: String = "--atomic-db \(database)"
        let predicate: String =
            switch outcome {
            case nil: "has \(Quantity.keys(keys)) in \(Quantity.bytes(UInt64(bytes)))"
            case .restored: "was restored with \(Quantity.keys(keys))"
            case .notRequested: "was left alone, because deleted keys could return: \(option) restores it"
            case .hasKeys: "was left alone, because it has keys: \(option) --replace discards them"
            case .emptied: "was left alone, because it was filled and emptied before: \(option) restores it"
            case .damaged: "was left alone, because its file in the backup is damaged"
            }
        return "atomic database \(database) \(predicate)"
    }

    /// Returns the lines about some databases, and about those that the backup has omitted.
    static func text(of reports: [Self]?, omitted: [Int]?) -> String {
        let lines: String = (reports ?? []).map { $0.sentence + "\n" }.joined()
        guard let omitted else { return lines }
        guard omitted.count < AtomicDatabase.numbers.count else { return "the backup lacks all atomic databases\n" }
        return lines + "the backup lacks these atomic databases: \(omitted.map { "\($0)" }.joined(separator: ", "))\n"
    }
}
