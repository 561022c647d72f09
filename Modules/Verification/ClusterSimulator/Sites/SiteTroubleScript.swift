import Causality
import Coordinator
import Histories
import RPCFraming
import ReplicaSync
import Ring
import SimulatedNode
import StateMachines
import Storage
import VirtualDisk

/// Sites with local quorums by default meet full disks, wrong clocks, atomic operations and a backlog.
struct SiteTroubleScript {
    enum Way: CaseIterable {
        /// All disks of one site are full, and then all but one.
        case fullSite
        /// The clocks of one of two sites fall behind, and are corrected.
        case slowClocks
        /// One of two sites starts in a cut, with its clocks ahead.
        case earlyClocks
        /// Both sites keep writing a key that has had an atomic write.
        case busyRegister
        /// One of three sites sends atomic operations while its own writes are still on their way to the others.
        case atomicAfterLocal
        /// One site takes large values in a cut.
        case backlog
    }

    private static let hour: Int64 = 3_600_000
    private static let keys: [ByteBuffer] = (0..<12).map { ByteBuffer(string: "key \($0)") }

    private let sites: SiteCluster
    private var cluster: ScriptedCluster { sites.cluster }
    private var world: World { sites.world }

    static func run(_ way: Way, seed: UInt64) -> Violation? {
        let sites: SiteCluster = SiteCluster(sizes: way == .atomicAfterLocal ? [3, 3, 3] : [3, 3], seed: seed) {
            ($0.isLocalByDefault, $0.reaping.period) = (true, nil)
            if way != .backlog { $0.repair.period = nil }
        }
        return sites.play { () throws(Violation) in
            let script: SiteTroubleScript = SiteTroubleScript(sites: sites)
            switch way {
            case .fullSite: try script.fillSite()
            case .slowClocks: try script.slowClocks()
            case .earlyClocks: try script.startEarly()
            case .busyRegister:
                guard try RecordGrowth(in: sites.cluster).check() else {
                    throw Violation(.healthyCallsSucceed, "a write of a busy key fails")
                }
            case .atomicAfterLocal: try script.incrementLocalWrites()
            case .backlog: try script.catchUp()
            }
            if let violation = sites.world.evidence.violation { throw violation }
        }
    }

    private func fillSite() throws(Violation) {
        let (west, value): ([SimulatedHost], ByteBuffer) = (sites.hosts(at: 1), ByteBuffer(repeating: 1, count: 20_000))
        for (full, keys) in [(west.dropFirst(), Self.keys.prefix(6)), (west[...], Self.keys.dropFirst(6))] {
            for host in full { host.fileSystem.setCapacity(host.fileSystem.usedBytes + World.diskReserve / 2) }
            for (number, key) in keys.enumerated() {
                guard case .written = cluster.ask(Self.put(value, for: key), of: west[number % 3].index) else {
                    continue
                }
                for host in west where values(of: key, at: host) == [] {
                    throw Violation(.sitesReadTheirWrites, "a full site has acknowledged a write that it does not read")
                }
            }
        }
        try write(value, for: Self.keys[0], at: sites.hosts(at: 0)[0])
    }

    private func slowClocks() throws(Violation) {
        for skew in [-Self.hour, 0] {
            for host in sites.hosts(at: 1) { host.wallSkew = skew }
            cluster.run(for: 60_000)
            if let violation = world.evidence.violation { throw violation }
            for node in cluster.nodes where node.reportsClocks == (skew == 0) {
                throw Violation(.valuesEndInTime, "with a skew of \(skew) ms, a node reports the opposite")
            }
        }
    }

    /// ``TimeChecker`` judges what the nodes claim. They still have to serve values with a time to live.
    private func startEarly() throws(Violation) {
        sites.cut(1)
        for host in sites.hosts(at: 1) {
            world.end(host, by: .kill)
            host.wallSkew = Self.hour
        }
        try sites.startAll()
        cluster.run(for: 30_000)
        let put: PutRequest = PutRequest(
            key: Self.keys[0], content: .value(Self.keys[0], contentType: ""), expiry: .after(milliseconds: 60_000))
        var get: GetRequest = GetRequest(key: put.key)
        get.isStrictForRegisters = true
        guard case .written = cluster.ask(.put(put), of: sites.hosts(at: 1)[0].index),
            case .found = cluster.ask(.get(get), of: sites.hosts(at: 1)[1].index)
        else {
            throw Violation(.sitesOutlastCuts, "a site that has started in a cut serves no value that expires")
        }
        sites.heal()
        cluster.run(for: 60_000)
        for node in cluster.nodes where node.commonTime.agreement != .vouched {
            throw Violation(.valuesEndInTime, "a node has not adopted the time of the other site")
        }
    }

    private func incrementLocalWrites() throws(Violation) {
        for key in Self.keys {
            let owners: [SimulatedHost] = sites.owners(of: key, at: 0)
            // Only the last owner of the site can be heard by the others, and it has not got the write.
            let end: Int64 = world.now + FaultInjector.second
            for (from, to) in owners.prefix(2).flatMap({ from in world.hosts.map { (from, $0) } })
            where to.zone != 0 || to === owners[2] && from === owners[0] {
                world.network.cloggedUntil[World.pair(from.index, to.index)] = end
            }
            try write(ByteBuffer(string: "10"), for: key, at: owners[0])
            let command: AtomicCommand = AtomicCommand(AtomicOperation(.increment(1)), on: key)
            let response: KeyResponse? = cluster.ask(.atomic(command), of: owners[2].index)
            cluster.run(for: 2000)
            guard response?.dot != nil, values(of: key, at: owners[2]) == [ByteBuffer(string: "11")] else {
                throw Violation(.sitesReadTheirWrites, "an increment of the site's own 10 gets \(response as Any)")
            }
        }
        // A site without its quorum fails only its own operations.
        let key: ByteBuffer = Self.keys[0]
        let (owners, other): ([SimulatedHost], SimulatedHost) = (sites.owners(of: key, at: 0), sites.hosts(at: 1)[0])
        for host in owners.prefix(2) { world.end(host, by: .kill) }
        cluster.run(for: 15_000)
        let increment: KeyRequest = .atomic(AtomicCommand(AtomicOperation(.increment(1)), on: key))
        let numbers: [Int] = [other, owners[2], other, owners[2], other].map { cluster.submit(increment, to: $0.index) }
        let areDone: [Bool] = numbers.map { cluster.response(to: $0)?.dot != nil }
        guard areDone == [true, false, true, false, true], values(of: key, at: other) == [ByteBuffer(string: "14")]
        else { throw Violation(.sitesReadTheirWrites, "of the increments of two sites, these are done: \(areDone)") }
    }

    private func catchUp() throws(Violation) {
        sites.cut(1)
        cluster.run(for: 15_000)
        var missed: Int = 0
        for number in 0..<100 {
            var page: ByteBuffer = ByteBuffer()
            for _ in 0..<world.generator.logUniform(2500...25_000) { page.writeInteger(world.generator.next()) }
            missed += page.readableBytes
            try write(page, for: ByteBuffer(string: "page \(number)"), at: sites.hosts(at: 0)[number % 3])
        }
        var carried: Int = 0
        world.observer = { [unowned world] host, effects in
            for effect in effects {
                if case .ask(let frame, let node, _) = effect, let to = world.directory.hostOfNode[node],
                    world.hosts[to].zone != host.zone
                {
                    carried += frame.payload.readableBytes
                } else if case .answer(let frame, let connection) = effect,
                    world.connections.asker(over: Int(connection))?.zone != host.zone
                {
                    carried += frame.payload.readableBytes
                }
            }
        }
        sites.heal()
        cluster.run(for: 20_000)
        try sites.comeToRest(within: 60_000)
        world.observer = nil
        world.report("the link has carried \(carried) bytes for \(missed)")
        guard (missed...3 * missed).contains(carried) else {
            throw Violation(.catchingUpIsFrugal, "the link has carried \(carried) bytes for \(missed)")
        }
    }

    // MARK: - Steps

    private func write(_ value: ByteBuffer, for key: ByteBuffer, at host: SimulatedHost) throws(Violation) {
        let response: KeyResponse? = cluster.ask(Self.put(value, for: key), of: host.index)
        guard case .written = response else {
            throw Violation(.sitesOutlastCuts, "a write of the script gets \(response as Any)")
        }
    }

    /// Returns the values that a read gets, or `nil` if it fails.
    private func values(of key: ByteBuffer, at host: SimulatedHost) -> [ByteBuffer]? {
        switch cluster.ask(.get(GetRequest(key: key)), of: host.index) {
        case .found(let object):
            object.siblings.compactMap { if case .value(let bytes, _) = $0.content { bytes } else { nil } }
        case .absent: []
        default: nil
        }
    }

    private static func put(_ value: ByteBuffer, for key: ByteBuffer) -> KeyRequest {
        .put(PutRequest(key: key, content: .value(value, contentType: "")))
    }
}
