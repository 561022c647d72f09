import Causality
import Histories
import NodeControl
import NodeRequests
import ReplicaSync
import Ring
import SimulatedNode
import StateMachines

/// Clients at two or three sites use the same keys, while links are slow or cut, members change, and a site is lost.
///
/// ```
///   healthy ─► faults ─► a cut without other faults ─► a site may be lost and replaced ─► at rest
/// ```
final class SiteDrill {
    private enum Fault: CaseIterable {
        case cut, heal, crash, crashTwo, restart, pause, slowLink, lossyLink, change
    }

    private static let layouts: [[Int]] = [[3, 3], [4, 7], [3, 3, 3], [4, 3], [3, 4, 3]]

    private var generator: SeededGenerator
    private let sites: SiteCluster
    private let clients: SiteClients
    /// Whether processes end and members change. If not, anti-entropy is off, so that hints alone have to bring each
    /// site all writes.
    private let hasCrashes: Bool
    private var hasLostDisk: Bool = false
    private var world: World { sites.world }

    init(seed: UInt64, tracer: (@Sendable (String) -> Void)? = nil) {
        var generator = SeededGenerator(seed: seed ^ 0x517e5)
        let hasCrashes: Bool = generator.chance(3, in: 4)
        let layout: [Int] = Self.layouts[Int(seed % UInt64(Self.layouts.count))]
        sites = SiteCluster(sizes: layout, tripMilliseconds: 40 + Int64(generator.below(86)), seed: generator.next()) {
            ($0.isLocalByDefault, $0.trustsDisks) = (generator.chance(1, in: 2), generator.chance(1, in: 2))
            ($0.isHedging, $0.isAsynchronous) = (generator.chance(3, in: 4), generator.chance(1, in: 2))
            $0.repair.period = hasCrashes ? .seconds(30) : nil
            if !hasCrashes { $0.evictAfter = .seconds(10) }
            $0.reaping.period = generator.chance(1, in: 2) ? .seconds(4) : nil
            if generator.chance(1, in: 4) { $0.hintLimit = 8 }
        }
        sites.world.trace.printer = tracer
        clients = SiteClients(in: sites, seed: generator.next())
        (self.generator, self.hasCrashes) = (generator, hasCrashes)
    }

    /// Returns the first rule that is broken, if any.
    func run() -> Violation? {
        sites.play { () throws(Violation) in
            try runAtLocalSpeed(for: 5000)
            for _ in 0..<24 {
                try inject(Fault.allCases[Int(generator.below(UInt64(Fault.allCases.count)))])
                try clients.run(for: generator.logUniform(50...6000))
                try sites.checkShares()
                stopThoseThatHaveLeft()
            }
            try recover()
            sites.cut(anySite())
            try clients.run(for: 15_000)
            try runAtLocalSpeed(for: 10_000)
            if hasCrashes, generator.chance(1, in: 3) { try loseSite() }
            try recover()
            try sites.checkMembers()
            clients.noteReaping()
            for history in clients.histories {
                let owner: SimulatedHost = sites.owners(of: history.key, at: 0)[0]
                try history.checkFinal(sites.copy(of: history.key, at: owner) ?? Object())
            }
        }
    }

    private func runAtLocalSpeed(for milliseconds: Int64) throws(Violation) {
        try clients.finish()
        clients.demand = .localSpeed
        try clients.run(for: milliseconds)
        try clients.finish()
        clients.demand = .nothing
    }

    private func anySite() -> Int { Int(generator.below(UInt64(sites.siteCount))) }

    // MARK: - Faults

    private func inject(_ fault: Fault) throws(Violation) {
        let site: Int = anySite()
        let running: [SimulatedHost] = sites.hosts(at: site).filter { $0.node != nil }.shuffled(using: &generator)
        switch fault {
        case .cut:
            sites.cut(site)
        case .heal:
            sites.heal()
            world.network.conditions = NetworkConditions()
        case .crash, .crashTwo:
            for host in running.prefix(!hasCrashes ? 0 : fault == .crash ? 1 : 2) {
                world.end(host, by: generator.chance(1, in: 2) ? .kill : .powerCut)
            }
        case .restart:
            try sites.startAll()
        case .pause:
            running.first?.busyUntil = world.now + generator.logUniform(10...2000) * FaultInjector.millisecond
            world.report("host \(running.first?.index ?? -1) pauses")
        case .slowLink:
            // Each pair stalls for another time, so the writes of one site reach the owners of another in any order.
            world.report("the packets to site \(site) are held back")
            for (from, to) in world.hosts.flatMap({ from in running.map { (from, $0) } }) where from.zone != site {
                let (pair, time): (Int, Int64) = (World.pair(from.index, to.index), generator.logUniform(10...3000))
                world.network.cloggedUntil[pair] = world.now + time * FaultInjector.millisecond
            }
        case .lossyLink:
            world.report("packets are lost and delayed")
            world.network.conditions.packetLoss = NetworkConditions.threshold(0.1)
            world.network.conditions.delay = NetworkConditions.threshold(0.2)
        case .change:
            if hasCrashes, let host = running.first { try changeMembers(at: site, host) }
        }
    }

    /// Lets a member join, leave or be replaced. A removal waits for earlier changes, as the guides advise.
    private func changeMembers(at site: Int, _ host: SimulatedHost) throws(Violation) {
        let members: [Member] = world.mergedMembership?.records.filter(\.effectiveState.isInRing) ?? []
        let isSettled: Bool =
            members.allSatisfy { $0.effectiveState == .up }
            && cluster.nodes.allSatisfy { node in
                node.view.ring.members.count == members.count
                    && node.view.ring.partitions.allSatisfy {
                        node.view.ring.replicas(of: $0).count == world.ring.replicas
                    }
                    && node.view.ring.missingCounts.allSatisfy { $0 == 0 }
            }
        let staying: Int = members.count { $0.effectiveZone == "zone-\(site)" && $0.effectiveState.isPlaced }
        switch generator.below(3) {
        case 0 where world.hosts.count < 13:
            try sites.add(to: site)
        case 1 where staying > 3 && isSettled:
            world.report("an operator tells host \(host.index) to leave")
            world.apply(.leave(host.id))
        case 2
        where isSettled && !hasLostDisk && sites.hosts(at: site).count(where: { $0.node != nil }) > 1:
            hasLostDisk = true
            sites.destroy(host)
            try sites.add(to: site, replacing: host)
        default:
            break
        }
    }

    private var cluster: ScriptedCluster { sites.cluster }

    private func stopThoseThatHaveLeft() {
        for host in world.hosts where host.node?.hasLeft == true { sites.destroy(host) }
    }

    /// Destroys a site with writes that have not left it, removes its members, and builds it again.
    private func loseSite() throws(Violation) {
        let site: Int = anySite()
        let lost: [SimulatedHost] = sites.hosts(at: site)
        world.report("site \(site) is destroyed")
        for host in lost { sites.destroy(host) }
        sites.heal()
        try clients.run(for: 10_000)
        try clients.finish()
        for history in clients.histories { history.lose(site: site) }
        guard let plan = try? cluster.nodes[0].plan(lost.map { .remove($0.id) }) else {
            throw Violation(.plansAreKept, "the members of a lost site cannot be removed")
        }
        world.commit(PlanCommit(plan.token, accepting: Set(plan.risks.keys)), at: world.hosts[world.running[0]])
        cluster.run(for: 2000)
        for _ in 0..<3 { try sites.add(to: site) }
        cluster.run(for: 1000)
        try clients.run(for: 20_000)
    }

    /// Ends all faults, and waits until all owners agree.
    private func recover() throws(Violation) {
        sites.heal()
        world.network.conditions = NetworkConditions()
        try sites.startAll()
        try clients.run(for: 3000)
        try clients.finish()
        cluster.run(for: 300_000, step: 500) {
            stopThoseThatHaveLeft()
            return cluster.membersAgree
        }
        if !hasCrashes {
            cluster.run(for: 120_000, step: 500) { ClusterChecker(world: world).isAtRest }
            clients.repairRegisters()
        }
        try sites.comeToRest(within: 120_000)
    }
}
