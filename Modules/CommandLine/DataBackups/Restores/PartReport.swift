import ClusterBackup
import CommandSupport

/// A table or a database in a backup, and what a restore has done with it.
struct PartReport: Encodable {
    enum Outcome {
        case restored
        case leftAlone(OverwriteRule.Obstacle, isMissing: Bool)
        case damaged
        case failed(CommandFailure)
    }

    private enum Field: CodingKey {
        case database, keys, table, items, bytes, `as`, outcome, error
    }

    /// The words for all parts in a sentence.
    static let all: String = "the tables and databases"

    let part: BackupPart
    /// `nil` in the report of a backup.
    var outcome: Outcome?

    /// Why it makes the restore incomplete, if it does.
    var shortfall: CommandFailure? {
        switch outcome {
        case .failed(let failure): failure
        case .damaged, .leftAlone(_, isMissing: true): CommandFailure(.no, sentence + ".")
        default: nil
        }
    }

    /// Whether it has failed because the cluster's tables have lost data.
    var hasMetLoss: Bool { part.isTable && shortfall?.isLoss == true }

    var sentence: String {
        switch outcome {
        case nil: "\(part.title) has \(part.contents) in \(Quantity.bytes(UInt64(part.file.byteCount)))"
        case .restored: "\(part.title) was restored with \(part.contents)"
        case .leftAlone(let obstacle, _): "\(part.title) \(explain(obstacle))"
        case .damaged: "\(part.title) was left alone, because its file in the backup is damaged"
        case .failed: "the restore of \(part.title) has failed: \(part.options) repeats it"
        }
    }

    func encode(to encoder: any Encoder) throws {
        var json = encoder.container(keyedBy: Field.self)
        switch part {
        case .database(let file, let number):
            try json.encode(file.database, forKey: .database)
            try json.encode(file.keyCount, forKey: .keys)
            try json.encodeIfPresent(number, forKey: .as)
        case .table(let file, let name):
            try json.encode(file.table, forKey: .table)
            try json.encode(file.itemCount, forKey: .items)
            try json.encodeIfPresent(name, forKey: .as)
        }
        try json.encode(part.file.byteCount, forKey: .bytes)
        try json.encodeIfPresent(code, forKey: .outcome)
        if case .failed(let failure) = outcome { try json.encode(failure.message, forKey: .error) }
    }

    /// Returns the lines about what a backup has omitted. If one of those is among its parts, that is incomplete.
    static func omissions(databases: [Int]?, tables: [String]?, beside parts: [PartReport]) -> [String] {
        var databases: [Int] = databases ?? []
        var tables: [String] = tables ?? []
        var incomplete: [String] = []
        for part in parts.map(\.part) where part.isAmong(databases: databases, tables: tables) {
            incomplete.append(part.incompleteness)
            switch part {
            case .database(let file, _): databases.removeAll { $0 == file.database }
            case .table(let file, _): tables.removeAll { $0 == file.table }
            }
        }
        return incomplete
            + absences(databases: databases.isEmpty ? nil : databases, tables: tables.isEmpty ? nil : tables)
    }

    private static func absences(databases: [Int]?, tables: [String]?) -> [String] {
        let numbers: String? = databases.map {
            $0.count == AtomicDatabase.numbers.count
                ? "all atomic databases" : "these atomic databases: " + $0.map(\.description).joined(separator: ", ")
        }
        let names: String? = tables.map {
            $0 == [BackedUpTables.all] ? "all tables" : "these tables: " + $0.joined(separator: ", ")
        }
        return [numbers, names].compactMap(\.self).map { "the backup lacks " + $0 }
    }

    private var code: String? {
        switch outcome {
        case nil: nil
        case .restored: "restored"
        case .leftAlone(.notRequested, _): "notRequested"
        case .leftAlone(.occupied, _): part.isTable ? "exists" : "hasKeys"
        case .leftAlone(.emptied, _): part.isTable ? "deleted" : "emptied"
        case .leftAlone(.incomplete, _): "incomplete"
        case .damaged: "damaged"
        case .failed: "failed"
        }
    }

    private func explain(_ obstacle: OverwriteRule.Obstacle) -> String {
        let options: String = part.options
        return switch (obstacle, part.isTable) {
        case (.notRequested, true): "was left alone, because deleted items could return: \(options) restores it"
        case (.notRequested, false): "was left alone, because deleted keys could return: \(options) restores it"
        case (.occupied, true): "was left alone, because it exists: \(options) --replace discards its items"
        case (.occupied, false): "was left alone, because it has keys: \(options) --replace discards them"
        case (.emptied, true): "was left alone, because it was restored and deleted before: \(options) restores it"
        case (.emptied, false): "was left alone, because it was filled and emptied before: \(options) restores it"
        case (.incomplete, _): "is incomplete since an earlier restore: \(options) repeats that"
        }
    }
}

extension [PartReport] {
    /// Those of one kind; `nil` if there are none, so that the JSON lacks the field.
    var databases: Self? { allSatisfy(\.part.isTable) ? nil : filter { !$0.part.isTable } }
    var tables: Self? { contains(where: \.part.isTable) ? filter(\.part.isTable) : nil }
}
