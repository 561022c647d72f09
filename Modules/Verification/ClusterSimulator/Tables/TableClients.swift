import Histories
import StateMachines
import TableEngine
import TableItems

/// Clients that write, read and query four items, alone and in transactions, and repeat writes as SDKs do. They move on
/// to new items after a *round* of some requests, so that each history is short.
final class TableClients {
    let nodes: TableNodes
    let administrator: TableAdministrator
    private let restorer: TableRestorer
    var isStopped: Bool = false { didSet { restorer.isStopped = isStopped } }
    private(set) var marks: GroupMarks = GroupMarks()
    /// What the reads of each round have seen.
    private(set) var histories: [TableHistory] = [TableHistory()]
    private var writes: [SimulatedWrite] = []
    private var forks: [ForkedWorkers] = []
    /// What is left of the round. A failed write takes more, because it makes the search longer.
    private var budget: Int = 30
    private let longestPause: Int64
    /// Whether all writes move an item between two keys, so that items come and go during a read.
    private let isMoving: Bool
    private var violation: Violation?
    private var generator: SeededGenerator

    init(in cluster: any TableCluster, longestPause: Int64, seed: UInt64) {
        (self.longestPause, generator) = (longestPause, SeededGenerator(seed: seed ^ 0x7ab1e5))
        isMoving = generator.chance(1, in: 4)
        nodes = TableNodes(in: cluster, settingsDiffer: true, seed: generator.next())
        administrator = TableAdministrator(of: nodes, seed: generator.next())
        restorer = TableRestorer(of: nodes, longestPause: longestPause, seed: generator.next())
    }

    private var now: Int64 { nodes.cluster.now }

    func start() {
        administrator.start()
        restorer.start()
        for _ in 0..<3 + generator.below(4) { scheduleTurn() }
    }

    /// Changes all items of the round in one transaction.
    func writeAll(_ kind: ModelAction.Kind) {
        let names = ItemName.places.map { ItemName(round: histories.count - 1, place: $0) }
        let actions = names.map { ModelAction(name: $0, kind: kind, writer: writes.count, mustExist: nil) }
        writes.append(SimulatedWrite(actions, naming: .none, reachesFurther: false, at: now))
        writes.last?.send(to: nodes) { _ in }
    }

    /// Notes that some facts have held together, at an instant from some time until now.
    func note(_ facts: [TableHistory.Fact], in round: Int, since began: Int64) {
        histories[round].events.append(TableHistory.Event(began: began, ended: now, facts: facts))
    }

    /// Returns the reads and writes of each round, as the replies before some time tell them.
    func rounds(before end: Int64) throws(Violation) -> [TableHistory] {
        var judged: [TableHistory] = histories.map { TableHistory(events: $0.events.filter { $0.ended ?? end < end }) }
        for write in writes { judged[write.actions[0].name.round].events += try write.events(before: end) }
        return judged
    }

    /// Judges the replies before some time.
    func judge(before end: Int64) throws(Violation) {
        if let violation = nodes.violation, end == .max { throw violation }
        if let violation = violation ?? administrator.violation ?? restorer.violation, end == .max { throw violation }
        for workers in forks { try workers.judge(before: end) }
        for (round, history) in try rounds(before: end).enumerated() {
            marks.done += history.events.count { $0.ended != nil }
            marks.unknown += history.events.count { $0.ended == nil && $0.began < end }
            guard !history.isSerializable else { continue }
            var violation: Violation = Violation(
                .tablesAreSerializable, "no order explains what was seen in round \(round)")
            violation.story = history.story
            throw violation
        }
    }

    private func scheduleTurn() {
        nodes.cluster.after(generator.logUniform(1_000_000...longestPause)) { [unowned self] in
            guard !isStopped else { return }
            if budget <= 0 {
                histories.append(TableHistory())
                budget = 10 + Int(generator.below(40))
            }
            budget -= 1
            let names: [ItemName] = ItemName.places.suffix(isMoving ? 2 : 4).shuffled(using: &generator).map {
                ItemName(round: histories.count - 1, place: $0)
            }
            switch generator.below(10) {
            case 0..<3 where isMoving: send(move(from: names[0], to: names[1]))
            case _ where isMoving: get(names, then: waiting { [unowned self] _ in scheduleTurn() })
            case 0 where generator.chance(1, in: 3):
                fork(on: names.prefix(1 + Int(generator.below(2))))
            case 1 where generator.chance(1, in: 3): crowd(names[0])
            case 0..<5: send(drawWrite(of: names.prefix(max(Int(generator.below(4)), 1))))
            case 5..<8:
                get(
                    Array(names.prefix(1 + Int(generator.below(3)))),
                    then: waiting { [unowned self] _ in scheduleTurn() })
            default: page(near: names[0], then: waiting { [unowned self] _ in scheduleTurn() })
            }
        }
    }

    /// Returns a function that calls `next` once. If that takes too long, the client gives up, with `false`.
    private func waiting(_ next: @escaping (Bool) -> Void) -> (Bool) -> Void {
        var rest: ((Bool) -> Void)? = next
        nodes.cluster.after(generator.logUniform(longestPause / 50...10_000_000_000)) { rest.take()?(false) }
        return { rest.take()?($0) }
    }

    private func drawColour(in round: Int) -> Int { 2 * round + Int(generator.below(2)) }

    private func drawWrite(of names: ArraySlice<ItemName>) -> SimulatedWrite {
        let actions: [ModelAction] = names.map { name in
            let colour: Int? = generator.chance(1, in: 2) ? drawColour(in: name.round) : nil
            let kinds: [ModelAction.Kind] = [
                .put(colour: colour, isDoomed: generator.chance(1, in: 4)), .update(colour: colour),
                .update(colour: colour), .delete, .check,
            ]
            return ModelAction(
                name: name, kind: kinds[Int(generator.below(5))], writer: writes.count,
                mustExist: generator.chance(1, in: 5) ? generator.chance(2, in: 3) : nil)
        }
        let hasToken = names.count > 1 && generator.chance(3, in: 4)
        let naming: SimulatedWrite.Naming = generator.chance(1, in: 3) ? .none : hasToken ? .token : .invocation
        writes.append(
            SimulatedWrite(
                actions, naming: naming, reachesFurther: names.count > 1 && generator.chance(1, in: 6), at: now))
        return writes[writes.count - 1]
    }

    private func fork(on names: ArraySlice<ItemName>) {
        let workers = ForkedWorkers(
            writes.count..<writes.count + 3, of: names, hasRetry: generator.chance(1, in: 2), at: now)
        forks.append(workers)
        writes += workers.writes
        budget -= 12
        let next = waiting { [unowned self] _ in scheduleTurn() }
        for write in workers.writes { write.send(to: nodes, then: next) }
    }

    /// Sends several writes of one item to one node at once, so that they wait for each other. One may have a retry.
    private func crowd(_ name: ItemName) {
        let node = nodes.cluster.tableNodes.randomElement(using: &generator)
        let all = (0..<3 + Int(generator.below(3))).map { _ in drawWrite(of: [name]) }
        budget -= 20
        for (place, write) in all.enumerated() { send(write, at: node, endsTurn: place == all.count - 1) }
        guard let hasty = all.randomElement(using: &generator), hasty.naming != .none else { return }
        send(hasty, at: generator.chance(2, in: 3) ? node : nil, endsTurn: false)
    }

    private func move(from source: ItemName, to target: ItemName) -> SimulatedWrite {
        let actions: [ModelAction] = [
            ModelAction(name: source, kind: .delete, writer: writes.count, mustExist: nil),
            ModelAction(name: target, kind: .update(colour: nil), writer: writes.count, mustExist: nil),
        ]
        writes.append(SimulatedWrite(actions, naming: .none, reachesFurther: false, at: now))
        return writes[writes.count - 1]
    }

    private func send(_ write: SimulatedWrite, at node: Int? = nil, endsTurn: Bool = true) {
        let next: (Bool) -> Void = waiting { [unowned self, unowned write] hasResult in
            let isLost: Bool = !hasResult || generator.chance(1, in: 10)
            if isLost, write.naming != .none, write.tries.count < 3, !isStopped {
                return send(write, endsTurn: endsTurn)
            }
            if !hasResult { budget -= 12 }
            if endsTurn { scheduleTurn() }
        }
        write.send(to: nodes, at: node, then: next)
    }

    private func get(_ names: [ItemName], then next: @escaping (Bool) -> Void) {
        nodes.send(.perform(tables: ItemName.tables) { _ in [.get(names.map(\.address))] }) {
            [unowned self, now] outcome in
            guard case .success(.items(let rows)) = outcome.firstResult else { return next(false) }
            note(
                zip(names, rows).map { .equals($0.place, $1.map { ModelItem(Item(row: $0)) }) }, in: names[0].round,
                since: now)
            next(true)
        }
    }

    /// Queries the table or any of its indexes, also for items of earlier rounds.
    private func page(near item: ItemName, then next: @escaping (Bool) -> Void) {
        let name: ItemName = ItemName(round: max(item.round - Int(generator.below(4)) / 2, 0), place: item.place)
        let (colour, choice): (Int, Int) = (drawColour(in: name.round), Int(generator.below(1 << 16)))
        let query: @Sendable (Table) -> PageRequest = { table in
            let indexes: [IndexSchema] = table.schema.indexes
            let ready: [Int?] = [nil] + indexes.indices.filter { !table.building.contains(indexes[$0].id) }
            let index: Int? = ready[choice / 8 % ready.count]
            let partition: ByteBuffer =
                index.map { indexes[$0].isGlobal } == true ? Number(colour).keyBytes : name.partition
            var request: PageRequest = PageRequest(
                table: 0, .partition(partition, sortKeys: KeyRange(prefix: ByteBuffer()), isReversed: choice % 2 == 0))
            (request.index, request.fetchesItems, request.limit) = (
                index, true, choice % 8 < 2 && index == nil ? 1 : .max
            )
            return request
        }
        nodes.send(.perform(tables: [ItemName.tables[name.table]]) { [.page(query($0[0]))] }) {
            [unowned self, now] outcome in
            guard case .success(.performed(let tables, _)) = outcome,
                case .success(.page(let rows, let isCut)) = outcome.firstResult
            else { return next(false) }
            let index: IndexSchema? = query(tables[0]).index.map { tables[0].schema.indexes[$0] }
            guard index.map({ administrator.dropped.contains($0.name) }) != true else { return next(true) }
            let found: [Item] = rows.map(Item.init(row:))
            let isAsked: (Item) -> Bool = {
                index?.isGlobal == true ? ModelItem($0).colour == colour : $0.name.partition == name.partition
            }
            if Set(found.map(\.name)).count < found.count || !found.allSatisfy(isAsked) {
                violation = Violation(
                    .tablesAreSerializable, "a query in round \(name.round) has an item twice, or a foreign one")
            }
            for item in found { note([.equals(item.name.place, ModelItem(item))], in: item.name.round, since: now) }
            for other in ItemName.places.map({ ItemName(round: name.round, place: $0) })
            where !isCut && other.table == name.table && !found.contains(where: { $0.name == other }) {
                if let index {
                    note([.lacks(other.place, colour: index.isGlobal ? colour : nil)], in: name.round, since: now)
                } else if other.partition == name.partition {
                    note([.equals(other.place, nil)], in: name.round, since: now)
                }
            }
            next(true)
        }
    }
}
