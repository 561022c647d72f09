import Histories
import RowGroups
import StateMachines
import TableEngine
import TableItems

/// The table of a ``DrainDrill``, with indexes and a time to live. Each write leaves a receipt.
struct DrainedTable {
    private static let name: String = ItemName.tables[0]

    private let cluster: ScriptedCluster
    private let nodes: TableNodes

    init(in cluster: ScriptedCluster, of nodes: TableNodes) {
        self.cluster = cluster
        self.nodes = nodes
    }

    var user: StreamUser { StreamUser(table: Self.name, ask: ask) }

    func fill() throws(Violation) {
        _ = try complete(
            TableAdministrator.edit(Self.name) { $0.schema.expiry = $0.schema.expiry ?? ExpirySchema(attribute: "t") })
        for colour in 0..<4 { try write(.put(colour: colour, isDoomed: false), to: 6 * colour..<6 * colour + 6) }
    }

    func deleteItems() throws(Violation) {
        for item in 0..<8 { try write(.delete, to: item..<item + 1) }
        try write(.delete, to: 8..<16)
    }

    /// Checks that the records of the deletes do not take the room that those have freed.
    func deleteItemsBesideStream() throws(Violation) {
        let before = try user.extent()
        try deleteItems()
        _ = try user.seek(.latest, in: user.stream())
        let after = try user.extent()
        guard after.end > before.end, after.byteCount <= before.byteCount else {
            throw Violation(.streamsAreBounded, "deletes on full disks turn a log from \(before) into \(after)")
        }
    }

    func expireAndDelete() throws(Violation) {
        nodes.clockError.common += 101 * 86_400_000
        try poll(.describe(Self.name, withSizes: true), until: "the items have expired") { answer in
            guard case .table(_, let sizes?) = answer else { return false }
            return sizes.allSatisfy { $0.itemCount == 0 }
        }
        _ = try complete(TableAdministrator.edit(Self.name) { $0.isDeleting = true })
        try poll(.list, until: "the table is gone") { answer in
            guard case .names(let names) = answer else { return false }
            return names.isEmpty
        }
    }

    private func write(_ kind: ModelAction.Kind, to items: Range<Int>) throws(Violation) {
        let actions = items.map {
            ModelAction(name: ItemName(round: $0, place: 0), kind: kind, writer: 0, mustExist: nil)
        }
        let name = RequestName(digest: Int(cluster.world.now).packed, .invocation(isRetry: false))
        let request: TableRequest = .perform(tables: [Self.name]) { _ throws(TableError) in
            var all: [(item: ItemAddress, change: ItemChange)] = []
            for action in actions { all.append((action.name.address, try action.change())) }
            return [.write(all, name: name)]
        }
        let result = TableOutcome.success(try complete(request)).firstResult
        guard case .success(.written) = result else {
            throw Violation(.fullStoresDrain, "the \(kind) of the items \(items) ends with \(result)")
        }
    }

    private func poll(_ request: TableRequest, until goal: String, _ isReached: (TableAnswer) -> Bool) throws(Violation)
    {
        for _ in 0..<30 {
            if isReached(try complete(request)) { return }
            cluster.run(for: 2000)
        }
        throw Violation(.fullStoresDrain, "a minute is not enough until \(goal)")
    }

    private func ask(_ request: TableRequest) -> TableOutcome {
        var outcome: TableOutcome?
        nodes.send(request) { outcome = $0 }
        cluster.run(for: 30_000) { outcome != nil }
        return outcome ?? .failure(.unknown(GroupFailure(.unavailable, "no outcome")))
    }

    private func complete(_ request: TableRequest) throws(Violation) -> TableAnswer {
        let outcome = ask(request)
        guard case .success(let answer) = outcome else {
            throw Violation(.fullStoresDrain, "\(request) ends with \(outcome)")
        }
        return answer
    }
}
