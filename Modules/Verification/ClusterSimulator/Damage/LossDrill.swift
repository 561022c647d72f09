import Histories
import IdealComponents
import RedisCommands
import ReplicaSync
import RowGroups
import SimulatedNode
import StateMachines
import TableEngine
import TableItems

/// A database, and a shard or the catalogue, lose pages or their heads at all owners. An operator then clears the
/// database, deletes one table, accepts the loss of the other, and restores the first.
///
/// If the other table has a stream, the loss hits a shard, or with an odd seed the log.
struct LossDrill {
    private static let names: [ItemName] = (0..<24).map { ItemName(round: $0, place: 0) }
    private static let items: [Item] = names.map {
        Item($0.key.attributes + Item(["c": .number(Number($0.round))]).attributes)
    }
    private static let database: ByteBuffer = DatabaseStep.groups[0]
    private static let kept: String = "kept"
    private static let deleted: String = "deleted"

    private let cluster: LossyCluster
    private let group: TableGroup
    private let givesUpPages: Bool

    init(hasStream: Bool = false, seed: UInt64) {
        cluster = LossyCluster(logs: hasStream ? TableGroup.logs : [], seed: seed)
        givesUpPages = seed % 4 < 2
        if hasStream {
            group = seed % 2 == 1 ? StreamUser.log : .shard(0)
        } else {
            group = seed % 5 == 2 ? .catalogue : .shard(0)
        }
    }

    /// Returns the first rule that is broken, if any.
    func run() -> Violation? {
        do throws(Violation) {
            try cluster.start()
            for name in [Self.deleted, Self.kept] { try restore(name) }
            for number in 0..<30 { _ = command("SET key\(number) \(String(repeating: "x", count: 40))") }
            let user = StreamUser(table: Self.kept, ask: ask)
            let stream = cluster.logs.isEmpty ? nil : try DamagedStream(of: user, in: cluster)
            cluster.run(for: 10)
            try cluster.loseRecords(of: [Self.database, group.name])
            // Damage in a large group waits for the next reader.
            for name in [Self.database, group.name] {
                _ = cluster.execute(ScrubProgram.request(from: .init()).program, on: name)
            }
            try awaitReports()
            // The alarm outlasts a restart, also once the stores have given up their damaged pages.
            if givesUpPages { try cluster.giveUpDamagedPages() }
            try cluster.restart()
            try awaitReports()
            try clearDatabase()
            if group == .catalogue { try acceptLoss() } else { try keepWhatIsLeft() }
            try stream?.check()
            for name in [Self.deleted, Self.kept] { try restore(name) }
            try check(Self.deleted, has: Self.items)
            try awaitHealth()
            return nil
        } catch {
            var violation = error
            violation.story = cluster.scripted.story
            return violation
        }
    }

    private func awaitReports() throws(Violation) {
        for name in [Self.database, group.name] {
            let isReported = cluster.run(for: 60) {
                cluster.upkeep.troubles.contains { $0.group == name && $0.isDamage }
            }
            guard isReported else {
                let others = cluster.upkeep.troubles
                throw Violation(.lossIsNotAbsence, "the loss of \(String(buffer: name)) is not among \(others)")
            }
        }
    }

    private func clearDatabase() throws(Violation) {
        for outcome in [cluster.step(.clear, on: Self.database), command("SET a b"), command("KEYS *")] {
            if let failure = outcome.failure { throw Violation(.lossHasAWayOut, "the database fails: \(failure)") }
        }
    }

    private func keepWhatIsLeft() throws(Violation) {
        _ = try complete(TableAdministrator.edit(Self.deleted) { $0.isDeleting = true })
        guard case .names([Self.kept]) = try complete(.list) else {
            throw Violation(.lossHasAWayOut, "the deleted table keeps its name")
        }
        var readable: [Item] = []
        for (name, item) in zip(Self.names, Self.items) {
            switch perform(.get([name.address]), on: Self.kept) {
            case .success(.items(let rows)) where rows[0].map(Item.init(row:)) == item: readable.append(item)
            case .failure(.notApplied(let failure)) where failure.kind == .damaged: break
            case let other: throw Violation(.lossIsNotAbsence, "the read of item \(name.round) gives \(other)")
            }
        }
        let rest = try scan(Self.kept, skipsLoss: true)
        guard readable.allSatisfy({ rest.contains($0) }) else {
            throw Violation(.lossHasAWayOut, "an export has \(rest.count) items, and lacks some that can be read")
        }
        try acceptLoss()
        try check(Self.kept, has: rest)
    }

    private func acceptLoss() throws(Violation) {
        // The catalogue is the last of the groups.
        for own in cluster.nodes.limits.groups.reversed() + cluster.logs {
            var cursor: ByteBuffer? = ByteBuffer()
            while let start = cursor.take() {
                let answer = try complete(.recover(RecoveryRequest(group: own, work: .search(from: start, .all))))
                if case .recovery(let report) = answer { cursor = report.next }
            }
        }
    }

    /// Waits for the indexes of a table, and compares them and the table with some items.
    private func check(_ name: String, has expected: [Item]) throws(Violation) {
        for _ in 0..<60 {
            if case .table(let table, _) = try complete(.describe(name, withSizes: false)), table.building.isEmpty {
                break
            }
            cluster.run(for: 1)
        }
        for index in [nil, 0, 1] as [Int?] {
            let found = try scan(name, index: index)
            guard found != expected else { continue }
            let lists = "the items \(found.map(\.name.round)), and not \(expected.map(\.name.round))"
            guard let index else { throw Violation(.lossHasAWayOut, "\(name) has \(lists)") }
            throw Violation(.indexesEqualTables, "index \(index) of \(name) has \(lists)")
        }
    }

    /// Waits until nothing is reported, and the shards have only the rows of two tables with two indexes each.
    private func awaitHealth() throws(Violation) {
        let expected = 6 * Self.items.count
        var state = ""
        for _ in 0..<60 {
            cluster.run(for: 5)
            var rows = 0
            for shard in 0..<cluster.nodes.limits.shardCount {
                guard case .done(let output) = cluster.execute(ByteBuffer(), on: TableGroup.shard(shard).name),
                    let number = try? Int(packed: output)
                else { continue }
                rows += cluster.nodes.censuses[number].rows
            }
            let stores = cluster.scripted.nodes.compactMap(\.damage)
            if rows == expected, stores.isEmpty, cluster.upkeep.troubles.isEmpty { return }
            state = "\(rows) of \(expected) rows, the stores \(stores), and the troubles \(cluster.upkeep.troubles)"
        }
        throw Violation(.lossHasAWayOut, "the cluster ends with \(state)")
    }

    // MARK: - Requests

    private func restore(_ name: String) throws(Violation) {
        let answer = try complete(.draft(.begin(TableAdministrator.newTable(name))))
        guard case .draft(.begun(let draft)) = answer else { preconditionFailure("\(answer) is not a draft") }
        _ = try complete(.draft(.load(draft, Self.items)))
        _ = try complete(.draft(.install(draft, itemCount: Self.items.count, source: 1) { _ in }))
    }

    private func scan(_ name: String, index: Int? = nil, skipsLoss: Bool = false) throws(Violation) -> [Item] {
        var request = PageRequest(table: 0, .segment(0, of: 1))
        request.index = index
        request.skipsLoss = skipsLoss
        switch perform(.page(request), on: name) {
        case .success(.page(let rows, _)), .success(.partialPage(let rows, _, _)):
            return rows.map(Item.init(row:)).sorted { $0.name.round < $1.name.round }
        case let other:
            throw Violation(.lossHasAWayOut, "a scan of \(name) gives \(other)")
        }
    }

    private func perform(_ operation: TableOperation, on name: String) -> Result<OperationResult, TableFailure> {
        ask(.perform(tables: [name]) { _ in [operation] }).firstResult
    }

    private func complete(_ request: TableRequest) throws(Violation) -> TableAnswer {
        switch ask(request) {
        case .success(let answer): return answer
        case .failure(let failure):
            throw Violation(.lossHasAWayOut, "\(String(describing: request).prefix(200)) fails: \(failure)")
        }
    }

    private func ask(_ request: TableRequest) -> TableOutcome {
        var outcome: TableOutcome?
        cluster.nodes.send(request) { outcome = $0 }
        cluster.run(for: 60) { outcome != nil }
        return outcome ?? .failure(.unknown(GroupFailure(.unavailable, "no outcome")))
    }

    private func command(_ line: String) -> GroupOutcome {
        cluster.step(.call(.command(DatabaseClients.words(line))), on: Self.database)
    }
}
