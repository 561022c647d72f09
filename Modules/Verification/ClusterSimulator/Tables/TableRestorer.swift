import Histories
import StateMachines
import TableEngine
import TableItems

/// Restores one *edition* of a table after another, and often dies on the way, while a client counts in its items.
final class TableRestorer {
    static let table: String = "restored"
    private static let names: [ItemName] = (0..<4).map { ItemName(round: $0, place: 0) }

    var isStopped: Bool = false
    private(set) var violation: Violation?
    private let nodes: TableNodes
    private let longestPause: Int64
    private var generator: SeededGenerator
    private var lastEdition: Int = 0
    /// The editions that were loaded whole, and the latest that is known to be installed.
    private var whole: Set<Int> = []
    private var installed: Int = 0
    /// The highest count that was acknowledged, by edition and item. Never iterated.
    private var counts: [Int: [ItemName: Int]] = [:]

    init(of nodes: TableNodes, longestPause: Int64, seed: UInt64) {
        self.nodes = nodes
        self.longestPause = longestPause
        generator = SeededGenerator(seed: seed)
    }

    /// Runs only with some seeds, because its fences could hide a mistake in those of other tables.
    func start() {
        guard generator.chance(1, in: 3) else { return }
        keep(pausingUpTo: 20_000_000_000) { $0.begin() }
        keep(pausingUpTo: 2 * longestPause) { $0.count(Self.names[Int($0.generator.below(UInt64(Self.names.count)))]) }
    }

    /// Returns whether some items are all those of one edition.
    static func isOneEdition(_ items: [Item]) -> Bool {
        items.count == names.count && Set(items.map { ModelItem($0).writer }).count == 1
    }

    private func keep(pausingUpTo pause: Int64, doing turn: @escaping (TableRestorer) -> Void) {
        nodes.cluster.after(generator.logUniform(pause / 30...pause)) { [unowned self] in
            guard !isStopped else { return }
            turn(self)
            keep(pausingUpTo: pause, doing: turn)
        }
    }

    /// Returns an item, with the edition as its writer. Every other one does not fit the indexes.
    private static func item(_ name: ItemName, of edition: Int) -> Item {
        let rest: Item = Item([
            "w": .number(Number(edition)), "c": name.round % 2 == 0 ? .number(Number(edition)) : .null,
            "t": .number(Number(TableNodes.epoch + 100 * 86_400)),
        ])
        return Item(name.key.attributes + rest.attributes)
    }

    private func begin() {
        lastEdition += 1
        var table: Table = TableAdministrator.newTable(Self.table)
        table.schema.expiry = ExpirySchema(attribute: "t")
        table.settings = lastEdition.packed
        send(.begin(table)) { [unowned self, lastEdition] answer in
            guard case .begun(let draft) = answer else { preconditionFailure("\(answer) is not a draft") }
            load(Self.names[...], of: lastEdition, into: draft)
        }
    }

    private func load(_ rest: ArraySlice<ItemName>, of edition: Int, into draft: DraftName) {
        if generator.chance(1, in: 20) { send(.discard(draft)) { _ in } }
        guard rest.isEmpty else {
            return send(.load(draft, rest.prefix(2).map { Self.item($0, of: edition) })) { [unowned self] _ in
                load(rest.dropFirst(2), of: edition, into: draft)
            }
        }
        whole.insert(edition)
        let request: DraftRequest = .install(draft, itemCount: Self.names.count, source: 1) { old throws(TableError) in
            guard (try? Int(packed: old.settings)) ?? 0 < edition else { throw TableError(.inUse, "a later edition") }
        }
        // Loads that the restore had given up on arrive only now, and some of their steps after the first writes.
        for name in Self.names + Self.names { send(.load(draft, [Self.item(name, of: edition)])) { _ in } }
        send(request) { [unowned self] _ in
            installed = max(installed, edition)
            if !isStopped { Self.names.forEach(count) }
        }
    }

    /// Repeats a request until it has an answer, or the restore dies.
    private func send(_ request: DraftRequest, then next: @escaping (DraftAnswer) -> Void) {
        guard !isStopped, !generator.chance(1, in: 16) else { return }
        nodes.send(.draft(request)) { [unowned self] outcome in
            switch outcome {
            case .success(.draft(let answer)): next(answer)
            case .failure(.refused(let error)):
                if error.kind == .validation { report("it is refused: \(error.message)") }
            default: send(request, then: next)
            }
        }
    }

    private func count(_ name: ItemName) {
        let request: TableRequest = .perform(tables: [Self.table]) { _ throws(TableError) in
            let one: Substitutions = try Substitutions(values: Item([":1": .number(Number(1))]))
            var change: ItemChange = ItemChange(
                .update(try Update(parsing: ByteBuffer(string: "ADD n :1"), with: one)), name.key)
            change.returned = .allNew
            return [.write([(name.address, change)], name: nil)]
        }
        nodes.send(request) { [unowned self, least = installed, known = counts] outcome in
            if case .failure(.notFound) = outcome.firstResult, least > 0 { return report("the table is gone") }
            guard case .success(.written(let reports, _)) = outcome.firstResult else { return }
            let found: ModelItem = ModelItem((try? ChangeReport(packed: reports[0]).values) ?? Item())
            let edition: Int = found.writer
            if !whole.contains(edition) { report("an item is absent, or is that of a draft") }
            if edition < least { report("edition \(edition) takes a write after edition \(least) was installed") }
            if found.count <= known[edition]?[name] ?? 0 { report("edition \(edition) has lost a write") }
            installed = max(installed, edition)
            counts[edition, default: [:]][name] = max(found.count, counts[edition]?[name] ?? 0)
        }
    }

    private func report(_ flaw: String) {
        violation = violation ?? Violation(.tablesAreRestoredWhole, "a table is restored, and \(flaw)")
    }
}
