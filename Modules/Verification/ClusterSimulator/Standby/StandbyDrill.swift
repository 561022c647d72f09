import ClusterArchive
import Histories
import RowGroups
import StateMachines

/// Two followers apply a growing archive to a cluster, while they, its nodes, its network and the bucket fail.
///
/// ```
///   points, faults ─► calm ─► audit ─► points, faults, promotions ─► calm ─► promote ─► audit
/// ```
/// Some requests are held until clients have written to the promoted cluster.
final class StandbyDrill {
    private let site: StandbySite
    private var followers: [StandbyCommand] = []
    private var promotion: StandbyCommand?

    private init(at site: StandbySite) {
        self.site = site
    }

    private var cluster: StandbyCluster { site.cluster }
    private var world: World { cluster.world }

    /// Returns the first rule that is broken, if any.
    static func run(seed: UInt64, tracer: ((String) -> Void)? = nil) -> Violation? {
        StandbySite.run(seed: seed, tracer: tracer) { try StandbyDrill(at: $0).play() }
    }

    private func play() throws {
        for _ in 0..<3 { site.primary.work() }
        try site.addPoint()
        followers = [site.startFollower(), site.startFollower()]
        if draw(below: 2) == 0 { try site.awaitLatestPoint() }
        try storm(promotions: 0)
        try calm()
        try site.awaitLatestPoint()
        try site.auditStandby()

        try storm(promotions: draw(below: 3))
        for follower in followers where draw(below: 3) > 0 { follower.isDead = true }
        try calm()
        try site.promoteAndAudit(isFirst: promotion == nil)
        try cluster.join()
    }

    private func draw(below limit: Int) -> Int { Int(cluster.generator.below(UInt64(limit))) }

    private func pause() { cluster.scripted.run(for: cluster.generator.logUniform(100...2000)) }

    /// Adds points under faults. A promotion is tried after each of the last ones, and the one before it is killed.
    private func storm(promotions: Int) throws {
        let rarity = 16 << draw(below: 4)
        cluster.fate = { [unowned self] in drawFate(at: $0, rarity: rarity) }
        let copy = site.archive.copy
        for left in (0..<4 + draw(below: 5)).reversed() {
            if draw(below: 12) == 0 { try site.setPlaceBack(to: copy) } else { try addPoint() }
            pause()
            try disturb()
            if left < promotions {
                promotion?.isDead = true
                promotion = site.startPromotion(readsArchive: draw(below: 2) == 0)
            }
            pause()
        }
    }

    private func addPoint() throws {
        site.primary.work()
        let beginsRound = draw(below: 4) == 0
        try site.addPoint(beginsRound: beginsRound, retires: draw(below: beginsRound ? 2 : 6) == 0) { _ in
            ModelArchive.Course(
                isBroken: draw(below: 8) == 0, isReadable: draw(below: 40) > 0,
                sliceRows: draw(below: 6) == 0 ? 2 : .max)
        }
    }

    private func drawFate(at stage: StandbyCluster.Stage, rarity: Int) -> StandbyCluster.Fate {
        let late: StandbyCluster.Fate = .delayed(nanoseconds: cluster.generator.logUniform(10_000_000...8_000_000_000))
        switch stage {
        // A load of all parts waits for each merge, so none is held.
        case .merge: return draw(below: rarity) < 2 ? late : .prompt
        case .program(let request, _) where request.isRead: return draw(below: 2 * rarity) == 0 ? late : .prompt
        case .program, .request: return draw(below: rarity) > 0 ? .prompt : draw(below: 2) == 0 ? late : .held
        }
    }

    private func disturb() throws(Violation) {
        if draw(below: 2) == 0 { try repair() }
        let host = draw(below: world.hosts.count)
        switch draw(below: 10) {
        case 0, 1:
            world.end(world.hosts[host], by: draw(below: 2) == 0 ? .kill : .powerCut)
        case 2:
            world.report("host \(host) is cut off")
            let others = world.hosts.indices.filter { $0 != host }
            world.network.block(others.flatMap { [World.pair(host, $0), World.pair($0, host)] })
        case 3 where world.hosts.count < 5:
            try cluster.join()
        case 4:
            site.bucketFailures = draw(below: 2) == 0 ? 30 : 100
            world.report("\(site.bucketFailures) % of the bucket's calls fail")
        case 5:
            cluster.releaseHeld()
        default:
            world.report("a follower is killed, and another starts")
            followers.remove(at: draw(below: 2)).isDead = true
            followers.append(site.startFollower())
        }
    }

    private func repair() throws(Violation) {
        world.report("all hosts, the network and the bucket work")
        site.bucketFailures = 0
        world.network.unblockAll()
        try cluster.scripted.starting { for host in world.hosts { try world.start(host, seeds: world.currentSeeds) } }
    }

    /// Ends the faults, and waits until the delays and the leases of abandoned drafts are over.
    private func calm() throws(Violation) {
        cluster.fate = { _ in .prompt }
        try repair()
        cluster.scripted.run(for: 10_000)
        guard cluster.scripted.run(for: 120_000, until: { cluster.scripted.membersAgree }) else {
            throw Violation(.membershipConverges, "the members of the standby do not agree")
        }
    }
}
