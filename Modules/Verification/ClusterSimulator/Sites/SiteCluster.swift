import Causality
import Hashing
import Histories
import NodeRequests
import Ring
import SimulatedNode
import StateMachines
import Storage

/// A scripted cluster whose hosts are at two or three sites, with three replicas for each, and the links between these.
final class SiteCluster {
    /// A time in which one site was cut off from the others, in nanoseconds.
    private struct Cut {
        let site: Int
        let start: Int64
        var end: Int64 = .max
    }

    let cluster: ScriptedCluster
    /// The time that a packet takes at least from one site to another, in nanoseconds.
    let trip: Int64
    private let sizes: [Int]
    private var cuts: [Cut] = []

    /// Creates a cluster with so many hosts at each site.
    init(sizes: [Int], tripMilliseconds: Int64 = 40, seed: UInt64, adjust: (inout WorldOptions) -> Void) {
        var options = WorldOptions(ring: RingConfiguration(partitions: 16, replicas: 3 * sizes.count) ?? .standard)
        options.hostLimit = 20
        adjust(&options)
        (self.sizes, trip) = (sizes, tripMilliseconds * FaultInjector.millisecond)
        cluster = ScriptedCluster(options: options, seed: seed)
    }

    var world: World { cluster.world }
    var siteCount: Int { sizes.count }
    var isCut: Bool { cuts.last?.end == .max }

    /// Starts the cluster, and plays a script in it. Returns the rule that this breaks, with the story.
    func play(_ script: () throws(Violation) -> Void) -> Violation? {
        do throws(Violation) {
            for (site, size) in sizes.enumerated() {
                for _ in 0..<size { try add(to: site) }
            }
            try comeToRest(within: 300_000)
            try script()
            return nil
        } catch {
            var violation: Violation = error
            violation.story = cluster.story + violation.story
            return violation
        }
    }

    // MARK: - Hosts

    func site(of host: SimulatedHost) -> Int { host.zone ?? 0 }

    /// Returns the hosts of a site that have not gone for good.
    func hosts(at site: Int) -> [SimulatedHost] { world.hosts.filter { $0.zone == site && !$0.isGone } }

    /// Returns the hosts of a site that own a key, beginning with the site's first owner.
    func owners(of key: ByteBuffer, at site: Int) -> [SimulatedHost] {
        let ring: HashRing = cluster.nodes[0].view.ring
        return ring.ownerIDs(of: ring.partition(of: ring.tokenSpace.token(of: key)))
            .compactMap { id in hosts(at: site).first { $0.id == id } }
    }

    func copy(of key: ByteBuffer, at host: SimulatedHost) -> Object? {
        try? host.node?.reader.intact(token: world.ring.tokenSpace.token(of: key).value, key: key)
    }

    /// Starts a new node at a site, which can take the place of a member that is gone.
    func add(to site: Int, replacing old: SimulatedHost? = nil) throws(Violation) {
        // While a site is cut off, a new node reaches only the seeds of its own side.
        let running: [SimulatedHost] = world.hosts.filter { $0.node?.view.ownIndex != nil }
        let seed: SimulatedHost? = running.first { $0.zone == site } ?? running.first
        guard let host = world.addHost() else { throw Violation(.starts, "the script has too many hosts") }
        host.zone = site
        world.delayPackets(of: host, toOtherSitesBy: trip)
        for other in world.hosts where other.zone != site && isCut && [site, other.zone].contains(cuts.last?.site) {
            world.network.block([World.pair(host.index, other.index), World.pair(other.index, host.index)])
        }
        try cluster.starting {
            try world.createNode(
                on: host, joining: seed.flatMap { world.invitation(from: $0.index) },
                replacing: old.map { (id: $0.id, isAlive: false) })
        }
    }

    /// Ends a host for good, with its disk.
    func destroy(_ host: SimulatedHost) {
        world.end(host, by: .powerCut)
        host.isGone = true
    }

    func startAll() throws(Violation) {
        try cluster.starting { for host in world.hosts where !host.isGone { try world.start(host) } }
    }

    // MARK: - Links

    /// Cuts a site off from the others.
    func cut(_ site: Int) {
        guard !isCut else { return }
        world.report("site \(site) is cut off")
        cuts.append(Cut(site: site, start: world.now))
        let others: [SimulatedHost] = world.hosts.filter { $0.zone != site }
        for host in world.hosts where host.zone == site {
            world.network.block(
                others.flatMap { [World.pair(host.index, $0.index), World.pair($0.index, host.index)] })
        }
    }

    func heal() {
        guard isCut else { return }
        world.report("the link is back")
        cuts[cuts.count - 1].end = world.now
        world.network.unblockAll()
    }

    /// Returns whether a cut keeps a site from a majority of the owners.
    func lacksMajority(_ site: Int) -> Bool { isCut && (siteCount == 2 || cuts.last?.site == site) }

    /// Returns the earliest time at which a site can learn of what has begun at another.
    func arrival(from origin: Int, at site: Int, of time: Int64) -> Int64 {
        guard origin != site else { return time }
        return cuts.first { [origin, site].contains($0.site) && ($0.start..<$0.end).contains(time) }?.end ?? time + trip
    }

    // MARK: - Checks

    /// Waits until no work is left, and checks that all owners have the same copies.
    func comeToRest(within milliseconds: Int64) throws(Violation) {
        let checker: ClusterChecker = ClusterChecker(world: world)
        guard cluster.run(for: milliseconds, step: 500, until: { checker.isAtRest }) else {
            throw Violation(.comesToRest, "the sites do not come to rest")
        }
        var difference: Violation?
        cluster.run(for: milliseconds, step: 2000) {
            difference = checker.checkCopies()
            return difference == nil
        }
        if var difference {
            difference.story = difference.key.map { [$0] + Story.copies(of: ByteBuffer(string: $0), world) } ?? []
            throw difference
        }
        try checkShares()
    }

    /// Checks that each site has three owners of each partition, in each view in which all have enough members.
    func checkShares() throws(Violation) {
        for ring in cluster.nodes.map(\.view.ring) {
            let zones: [String] = ring.members.filter(\.effectiveState.isPlaced).map(\.effectiveZone)
            let counts: [Int] = Set(zones).map { zone in zones.count { $0 == zone } }
            guard counts.count == siteCount, counts.allSatisfy({ $0 >= 3 }) else { continue }
            for partition in ring.partitions {
                let replicas: ReplicaSet = ring.replicas(of: partition)
                let owners: [String] = replicas.prefix(replicas.ownerCount).map { ring.members[Int($0)].effectiveZone }
                guard owners.contains(where: { zone in owners.count { $0 == zone } != 3 }) else { continue }
                throw Violation(.sitesHaveTheirShares, "the owners of \(partition) are in \(owners.sorted())")
            }
        }
    }

    /// Checks that no node has removed a member whose host can return.
    func checkMembers() throws(Violation) {
        for host in world.hosts where !host.isGone && world.mergedMembership?[host.id]?.directive.kind == .remove {
            throw Violation(.sitesOutlastCuts, "host \(host.index) was evicted")
        }
    }
}
