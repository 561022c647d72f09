import Coordinator
import Histories
import Ring
import StateMachines

/// The sites of a ``Simulation``, and how its clients use them.
///
/// To the clients of one site, local quorums promise what usual ones do with three replicas. So the same clients and
/// checkers serve for both. ``SiteDrill`` has the clients that share keys between sites.
struct RunSites: Sendable {
    let count: Int
    /// The time that a packet takes at least from one site to another, in nanoseconds.
    let trip: Int64
    /// The site of all clients, if they use local quorums. Otherwise they use usual ones, at any node.
    let home: Int?
    /// By how many milliseconds the clocks of a whole site go wrong, if they do so in place of a single clock.
    let skew: Int64?

    /// Draws the layout, if the run has sites, and completes its options.
    static func draw(for run: inout RunOptions) -> RunSites? {
        var generator: SeededGenerator = SeededGenerator(seed: run.seed ^ 0x517e_5eed)
        let drawn: Int = [0, 0, 0, 0, 0, 0, 2, 2, 2, 3][Int(generator.below(10))]
        let (count, extra): (Int, Int) = (run.sites ?? (run.drawsSites ? drawn : 0), Int(generator.below(3)))
        run.sites = count
        guard count > 0 else { return nil }
        if run.nodes < 3 * count { run.nodes = 3 * count + extra }
        // Feeds and restore points ask a majority of all owners.
        let isLocal: Bool = generator.chance(2, in: 3) && !run.hasFeeds && !run.hasArchive
        let (home, trip): (Int, Int64) = (Int(generator.below(UInt64(count))), generator.logUniform(1...40))
        let skew: Int64 = generator.logUniform(5000...86_400_000) * (generator.chance(1, in: 2) ? 1 : -1)
        return RunSites(
            count: count, trip: trip * FaultInjector.millisecond, home: isLocal ? home : nil,
            skew: generator.chance(2, in: 3) ? skew : nil)
    }

    func adjust(_ cluster: inout WorldOptions) {
        let ring: RingConfiguration? = RingConfiguration(partitions: cluster.ring.partitions, replicas: 3 * count)
        cluster.ring = (ring ?? .standard).with(hash: cluster.ring.hash)
        (cluster.sites, cluster.zones, cluster.isLocalByDefault) = (self, count, home != nil)
        cluster.remoteness = []
    }

    func adjust(_ load: inout WorkloadOptions) {
        guard home != nil else { return }
        (load.read, load.write, load.strictRead, load.strictWrite) = (.quorum, .quorum, .quorum, .quorum)
    }

    func adjust(_ faults: inout FaultOptions) {
        // The promises of local quorums do not hold while an owner moves to another zone.
        if home != nil { faults[.zone] = 0 }
    }
}

extension World {
    /// Puts a new host at a site, if there are any: that of the member which it replaces, or each in turn.
    func place(_ host: SimulatedHost, like other: NodeID?) {
        guard let sites = options.sites else { return }
        host.zone = other.flatMap { directory.hostOfNode[$0] }.flatMap { hosts[$0].zone } ?? host.index % sites.count
        delayPackets(of: host, toOtherSitesBy: sites.trip)
    }

    /// Delays the packets between a host and those of other sites.
    func delayPackets(of host: SimulatedHost, toOtherSitesBy trip: Int64) {
        for other in hosts where other.zone != host.zone {
            network.delays[World.pair(host.index, other.index)] = trip
            network.delays[World.pair(other.index, host.index)] = trip
        }
    }

    /// Returns whether a host is at the site of the clients, as all are unless these use local quorums.
    func isHome(_ host: SimulatedHost) -> Bool { options.sites?.home.map { $0 == host.zone } ?? true }
}
