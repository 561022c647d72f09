import Histories
import IdealComponents
import StateMachines
import TableEngine
import TableItems

/// Two nodes have different settings for the number of shards. One begins a table or a draft. The other then creates a
/// table, and writes items that the first one reads.
struct ShardingScript {
    private static let table: String = ItemName.tables[0]
    private static let names: [ItemName] = (0..<16).map { ItemName(round: $0, place: 0) }

    let seed: UInt64

    /// Returns the first rule that is broken, if any.
    func run() -> Violation? {
        var generator = SeededGenerator(seed: seed)
        let exponent = 1 + generator.below(8)
        let settings: [Int] = [1 << exponent, 1 << generator.below(exponent)]
        var limits = TableLimits()
        limits.shardCount = settings[0]
        let tables = IdealTables(limits: limits, secondShardCount: settings[1])
        let first = Int(generator.below(2))
        let earlier = TableAdministrator.newTable("earlier")
        let beginning: TableRequest =
            generator.chance(1, in: 2) ? .draft(.begin(earlier)) : .edit(earlier.schema.name) { _ in earlier }
        _ = tables.perform(beginning, at: first)

        let story = "with the settings \(settings), after node \(first) has begun"
        let created = tables.perform(TableAdministrator.edit(Self.table) { _ in }, at: 1 - first)
        guard case .success(.table(let table, _)) = created, table.shardCount == settings[first] else {
            return Violation(.firstTableFixesShards, "\(story), the other one creates \(created)")
        }
        let writes = Self.names.map { TableOperation.write([($0.address, ItemChange(.put, $0.key))], name: nil) }
        _ = tables.perform(.perform(tables: [Self.table]) { _ in writes }, at: 1 - first)
        let read = tables.perform(.perform(tables: [Self.table]) { _ in [.get(Self.names.map(\.address))] }, at: first)
        if case .success(.items(let items)) = read.firstResult, !items.contains(nil) { return nil }
        return Violation(.firstTableFixesShards, "\(story), it misses items of the other one: \(read.firstResult)")
    }
}
