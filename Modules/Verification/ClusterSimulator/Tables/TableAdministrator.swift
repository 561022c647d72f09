import Histories
import StateMachines
import TableEngine
import TableItems

/// Creates the tables, and changes them while they are in use: it adds and drops indexes and times to live, and
/// deletes a third table and makes it again.
final class TableAdministrator {
    static let passing: String = "passing"

    var isStopped: Bool = false
    /// The indexes that it has begun to drop. Their readers may miss writes from then on.
    private(set) var dropped: Set<String> = []
    private(set) var violation: Violation?
    private var editCount: Int = 0
    private var added: [(table: String, index: String)] = []
    private let nodes: TableNodes
    private var generator: SeededGenerator

    init(of nodes: TableNodes, seed: UInt64) {
        (self.nodes, generator) = (nodes, SeededGenerator(seed: seed))
    }

    /// Returns the request that changes a table, which it creates if there is none.
    static func edit(_ name: String, _ change: @escaping @Sendable (inout Table) -> Void) -> TableRequest {
        .edit(name) { old in
            var table: Table = old ?? newTable(name)
            change(&table)
            return table
        }
    }

    static func newTable(_ name: String) -> Table {
        let local: KeySchema = KeySchema(partition: KeyAttribute("p", .string), sort: KeyAttribute("c", .number))
        let indexes: [IndexSchema] = [IndexSchema(name: "local", key: local, isGlobal: false, projected: []), index(0)]
        return Table(
            TableSchema(name: name, key: ItemName.keySchema, indexes: name == ItemName.tables[1] ? [] : indexes))
    }

    func start() {
        for name in ItemName.tables + [Self.passing] { nodes.send(Self.edit(name) { _ in }) { _ in } }
        scheduleTurn()
    }

    static func index(_ number: Int) -> IndexSchema {
        let key: KeySchema = KeySchema(
            partition: KeyAttribute("c", .number), sort: number % 2 == 1 ? KeyAttribute("w", .number) : nil)
        return IndexSchema(
            name: "global\(number)", key: key, isGlobal: true, projected: number % 3 == 0 ? nil : ["w", "n", "t"])
    }

    private func scheduleTurn() {
        nodes.cluster.after(generator.logUniform(200_000_000...10_000_000_000)) { [unowned self] in
            guard !isStopped else { return }
            editCount += 1
            let change: TableRequest = drawChange()
            let isRetried = generator.chance(1, in: 3)
            send(change, number: editCount, isRetry: false, sharesName: !isRetried)
            if isRetried {
                nodes.cluster.after(generator.logUniform(100_000...200_000_000)) { [unowned self, editCount] in
                    if !isStopped { send(change, number: editCount, isRetry: true) }
                }
            }
            scheduleTurn()
        }
    }

    /// Sends one try of a change, which also adds its number to the table's settings.
    private func send(_ request: TableRequest, number: Int, isRetry: Bool, sharesName: Bool = false) {
        guard case .edit(let name, _, let change) = request else { return }
        let own: RequestName = RequestName(digest: (sharesName ? 0 : number).packed, .invocation(isRetry: isRetry))
        let noted: TableRequest = .edit(name, request: own) { old throws(TableError) in
            var table: Table = try change(old)
            table.settings = (((try? [Int](packed: table.settings)) ?? []) + [number]).packed
            return table
        }
        nodes.send(noted) { [unowned self] outcome in
            guard case .success(.table(let table, _)) = outcome, let numbers = try? [Int](packed: table.settings)
            else { return }
            if !table.isDeleting, numbers.last != number {
                violation = Violation(.firstTriesCount, "change \(number) of \(name) was acknowledged, and not applied")
            }
            guard Set(numbers).count < numbers.count else { return }
            violation = Violation(.repetitionsCountOnce, "the table \(name) has had the changes \(numbers)")
        }
    }

    private func drawChange() -> TableRequest {
        let name: String = ItemName.tables[generator.chance(1, in: 3) ? 0 : 1]
        switch generator.below(6) {
        case 0:
            return Self.edit(name) { $0.schema.expiry = $0.schema.expiry == nil ? ExpirySchema(attribute: "t") : nil }
        case 1:
            return Self.edit(Self.passing) { $0.isDeleting = $0.schema.id != 0 }
        case _ where added.count > 3:
            let (table, index): (String, String) = added.remove(at: Int(generator.below(UInt64(added.count))))
            dropped.insert(index)
            return Self.edit(table) { $0.schema.indexes.removeAll { $0.name == index } }
        default:
            let index: IndexSchema = Self.index(added.count + dropped.count + 1)
            added.append((name, index.name))
            return Self.edit(name) { $0.schema.indexes.append(index) }
        }
    }
}
