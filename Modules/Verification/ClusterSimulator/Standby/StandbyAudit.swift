import Causality
import Histories
import RedisCommands
import StateMachines
import TableEngine
import TableItems

/// Compares a cluster without faults with the point that it claims to have.
struct StandbyAudit {
    /// The item of each table that a client replaces after the promotion.
    static let writtenItem: ItemName = ItemName(round: 0, place: 0)

    private let cluster: StandbyCluster
    private let client: StandbyClient
    private let point: Int
    private var data: SiteData

    init(of cluster: StandbyCluster, at point: Int, expecting data: SiteData) {
        self.cluster = cluster
        self.point = point
        self.data = data
        client = StandbyClient(cluster: cluster)
    }

    func checkStandby() throws(Violation) {
        let lost = SiteFacts(of: data).lines.subtracting(try compare("before the promotion"))
        guard lost.isEmpty else {
            throw Violation(.expiryAwaitsPromotion, "the standby at point \(point) lacks \(lost.sorted())")
        }
    }

    mutating func checkPromoted() throws(Violation) {
        let found = try compare("after the promotion")
        data.expire()
        let kept = SiteFacts(of: data).lines
        if found != kept {
            try awaitUpkeep(for: .expiryAwaitsPromotion) { () throws(Violation) in
                try client.readAll().lines.subtracting(kept).min().map { "the promoted cluster keeps \($0)" }
            }
        }
        try writeAsClients()
        cluster.releaseHeld()
        // Abandoned drafts run out.
        cluster.tables.clockError.common += 2 * cluster.tables.limits.draftAge
        cluster.scripted.run(for: 1000)
        _ = try compare("after clients' writes and all late requests")
        let expected = SiteFacts(of: data).shardRows
        try awaitUpkeep(for: .tablesLeaveNothing) { () throws(Violation) in
            let stored = try client.countShardRows()
            return stored == expected ? nil : "the shards have \(stored) rows, and not \(expected)"
        }
    }

    /// Returns what the cluster has. That may differ from the model only by the lack of what has expired.
    private func compare(_ occasion: String) throws(Violation) -> Set<String> {
        var lasting = data
        lasting.expire()
        let found = try client.readAll().lines
        let missing = SiteFacts(of: lasting).lines.subtracting(found).sorted()
        let surplus = found.subtracting(SiteFacts(of: data).lines).sorted()
        guard missing.isEmpty, surplus.isEmpty else {
            throw Violation(
                .standbysHaveOnePoint, "\(occasion), the cluster at point \(point) lacks \(missing), and has \(surplus)"
            )
        }
        return found
    }

    private func awaitUpkeep(for rule: Invariant, until problem: () throws(Violation) -> String?) throws(Violation) {
        let end = cluster.now + 60 * FaultInjector.second
        while let what = try problem() {
            guard cluster.now < end else { throw Violation(rule, what) }
            cluster.scripted.run(for: 3000)
        }
    }

    /// Changes some of each kind of data, in the cluster and in the model.
    private mutating func writeAsClients() throws(Violation) {
        let name = Self.writtenItem
        let item = Item(name.key.attributes + Item(["w": .number(Number(0)), "c": .number(Number(9))]).attributes)
        for table in data.tables.keys.sorted() {
            try client.put(item, into: table)
            data.tables[table]?.items[name] = item
        }
        // Rows have random stamps, so the written keys go again.
        for command in ["RPUSH list last", "SADD new member", "LRANGE list 0 -1", "DEL list new"] {
            let reply = try client.perform(command, in: 0)
            guard reply == data.perform(command, in: 0) else {
                throw Violation(.standbysHaveOnePoint, "\(command) gives \(String(describing: reply))")
            }
        }
        let key = SiteData.keyNames[0]
        try client.replace(key, by: ScriptedKey.value)
        let object = try client.read(key)
        guard object.siblings.map(\.content).filter({ $0 != .tombstone }) == [ScriptedKey.value] else {
            throw Violation(.standbysHaveOnePoint, "a write that has seen all siblings leaves \(object)")
        }
        try client.replace(key, by: .tombstone)
        data.keys[key] = nil
    }
}
