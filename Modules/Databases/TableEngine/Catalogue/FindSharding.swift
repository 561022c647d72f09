import PlantedBugs
import RowGroups
import StateMachines
import TableItems

/// Reads the sharding of all tables from the catalogue; `nil` if that has never had a table or a draft.
struct FindSharding: Step {
    static let kind: StepKind = .findSharding
    static let isRead: Bool = true

    init() {}
    init(decoding buffer: inout ByteBuffer) {}
    func encode(into buffer: inout ByteBuffer) {}

    /// Gives a new table or draft the catalogue's sharding. The first one gives its own to the catalogue.
    static func settle(for table: inout Table, in context: StepContext) throws(GroupFailure) {
        if let stored = try FindSharding().run(in: context), !PlantedBug.laterTableChoosesShards.isPlanted {
            table.schema.sharding = stored
        } else if table.schema.sharding != .standard {
            try context.changeState { $0.sharding = table.schema.sharding }
        }
    }

    /// The state does not name the standard sharding. But a table or a draft that is gone has raised the version.
    func run(in context: StepContext) throws(GroupFailure) -> Sharding? {
        if context.state.sharding != .standard || context.state.version > 0 { return context.state.sharding }
        if let row = try context.rows.rows(in: RowKeys.all(.item), limit: 1).first {
            return try Table(stored: row.value).schema.sharding
        }
        var found: Sharding?
        try context.scan(RowKeys.all(.draft), expecting: 1) { _, value throws(GroupFailure) in
            if case .open(let table, _) = try StoredDraft(stored: value) { found = table.schema.sharding }
            return found == nil
        }
        return found
    }
}
