import Histories
import IdealComponents
import RowGroups
import StateMachines
import TableEngine
import TableItems

/// The fence of a new index reaches no shard. A node that knows of the index writes an item, then one that does not.
struct FenceScript {
    private static let table: String = ItemName.tables[1]

    private let tables: IdealTables = IdealTables()

    /// Returns the first rule that is broken, if any.
    func run() -> Violation? {
        _ = tables.perform(TableAdministrator.edit(Self.table) { _ in }, at: 1)
        tables.intercept = { _, group in
            group == TableGroup.catalogue.name ? nil : .notApplied(GroupFailure(.unavailable, "a fault"))
        }
        let index = TableAdministrator.index(0)
        _ = tables.perform(TableAdministrator.edit(Self.table) { $0.schema.indexes = [index] }, at: 0)
        tables.intercept = { _, _ in nil }
        for node in [0, 1] { _ = tables.perform(put(colour: node), at: node) }
        tables.wait(.seconds(5))

        let outcome = tables.perform(.describe(Self.table, withSizes: true))
        if case .success(.table(_, let sizes?)) = outcome, sizes.map(\.itemCount) == [1, 1] { return nil }
        return Violation(.indexesEqualTables, "a table and its index do not have one item each: \(outcome)")
    }

    private func put(colour: Int) -> TableRequest {
        let action = ModelAction(
            name: ItemName(round: 0, place: 0), kind: .put(colour: colour, isDoomed: false), writer: 0, mustExist: nil)
        return .perform(tables: [Self.table]) { _ throws(TableError) in
            [.write([(action.name.address, try action.change())], name: nil)]
        }
    }
}
