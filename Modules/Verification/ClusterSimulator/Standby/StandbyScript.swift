import ClusterArchive
import GroupKinds
import Histories
import RowGroups
import StateMachines
import TableEngine
import TableItems

/// The orders of events that a ``StandbyDrill`` draws too rarely.
struct StandbyScript {
    let site: StandbySite

    private var cluster: StandbyCluster { site.cluster }

    /// Kills a follower between an item and its entries, and tries a promotion inside the first point and a later one.
    /// Its last writes land after a client has replaced that item.
    func interruptPoints() throws {
        site.primary.create(ItemName.tables[1])
        site.primary.data.tables[ItemName.tables[1]]?.definition.schema.indexes = [TableAdministrator.index(0)]
        for colour in [1, nil] {
            site.primary.write(SiteData.keyNames[1])
            site.primary.put(StandbyAudit.writtenItem, into: ItemName.tables[1], colour: colour)
            try site.addPoint()
            var writeCount = 0
            try killFollower { stage in
                guard case .program(let request, let group) = stage, !request.isRead,
                    case .tables(.shard) = GroupKind(name: group)
                else { return false }
                writeCount += 1
                return writeCount > 1
            }
            let early = try cluster.result(of: "a promotion") { site.startPromotion(readsArchive: false, then: $0) }
            if case .success = early { return try site.promoteAndAudit(isFirst: false) }
            try catchUp()
            // A read could join a held fence, and fail with it.
            cluster.scripted.run(for: StandbyCluster.patience)
            try site.auditStandby()
        }
        try site.promoteAndAudit()
    }

    /// Lets the merges of a new key land after its point was given up, and those of another after it was reaped.
    func delayMerges() throws {
        try site.addPoint()
        try catchUp()

        try holdMerges(of: SiteData.keyNames[1])
        site.primary.data.keys = [:]
        try site.addPoint(beginsRound: true, retires: true)
        cluster.after(2 * FaultInjector.second) { [unowned cluster] in cluster.releaseHeld() }
        try catchUp()
        cluster.scripted.run(for: 2000) { cluster.held.isEmpty }
        try site.auditStandby()

        try holdMerges(of: SiteData.keyNames[2])
        try catchUp()
        site.primary.data.keys = [:]
        try site.addPoint()
        try catchUp()
        let key = ScriptedKey(String(buffer: SiteData.keyNames[2]), in: cluster.scripted)
        guard cluster.scripted.run(for: 120_000, until: { !key.owners.contains(where: key.isStored) }) else {
            throw Violation(.tombstonesAreReaped, "the standby does not reap a removed key")
        }
        try site.promoteAndAudit()
    }

    /// Promotes inside the last whole point, whose changes cannot be read any more. Merges for them land meanwhile.
    func retireOrigin() throws {
        for _ in 0..<3 { site.primary.work() }
        try site.addPoint()
        try catchUp()
        site.primary.work()
        try holdMerges(of: SiteData.keyNames[1], beginsRound: true)
        try site.addPoint(retires: true) { _ in ModelArchive.Course(isReadable: false) }
        cluster.after(2 * FaultInjector.second) { [unowned cluster] in cluster.releaseHeld() }
        try site.promoteAndAudit()
    }

    private func holdMerges(of key: ByteBuffer, beginsRound: Bool = false) throws {
        site.primary.write(key)
        try site.addPoint(beginsRound: beginsRound)
        try killFollower { if case .merge = $0 { true } else { false } }
    }

    /// Runs a follower, and kills it as soon as some of its work is held.
    private func killFollower(holding isHeld: @escaping (StandbyCluster.Stage) -> Bool) throws(Violation) {
        let follower = site.startFollower()
        cluster.fate = { stage in
            guard isHeld(stage) else { return .prompt }
            follower.isDead = true
            return .held
        }
        defer { cluster.fate = { _ in .prompt } }
        guard cluster.scripted.run(for: 60_000, until: { follower.isDead }) else {
            throw Violation(.standbysTakeOver, "the follower does not get to the work that the script holds")
        }
        cluster.scripted.run(for: 200)
    }

    private func catchUp() throws(Violation) {
        let follower = site.startFollower()
        try site.awaitLatestPoint()
        follower.isDead = true
    }
}
