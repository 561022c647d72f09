import StateMachines
import TableEngine
import TableItems

/// Fills a table whose items and indexes are all in one shard, and are more than one program can rewrite. Then it
/// deletes the table.
final class BulkyTable {
    private static let name: String = "bulky"
    private static let itemCount: Int = 30

    var isStopped: Bool = false
    private let nodes: TableNodes

    init(nodes: TableNodes) {
        self.nodes = nodes
    }

    func start() {
        let indexes = (0..<5).map {
            IndexSchema(name: "copy\($0)", key: ItemName.keySchema, isGlobal: true, projected: nil)
        }
        let table = Table(TableSchema(name: Self.name, key: ItemName.keySchema, indexes: indexes))
        nodes.send(.edit(Self.name) { $0 ?? table }) { [unowned self] _ in put(0) }
    }

    func delete() {
        let deletion = TableRequest.edit(Self.name) { old throws(TableError) in
            guard var table = old else { throw .validation("the table is gone") }
            table.isDeleting = true
            return table
        }
        nodes.send(deletion) { _ in }
    }

    private func put(_ number: Int) {
        guard !isStopped else { return }
        guard number < Self.itemCount else { return delete() }
        let filling = ByteBuffer(repeating: 1, count: 800)
        let change = ItemChange(
            .put, Item(["p": .string(ByteBuffer(string: "p")), "s": .number(Number(number)), "v": .binary(filling)]))
        let write = TableRequest.perform(tables: [Self.name]) { tables throws(TableError) in
            [.write([(ItemAddress(table: 0, key: try change.key(in: tables[0].schema)), change)], name: nil)]
        }
        nodes.send(write) { _ in }
        nodes.cluster.after(FaultInjector.second / 4) { [unowned self] in put(number + 1) }
    }
}
