import Causality
import Coordinator
import Histories
import NodeControl
import NodeRequests
import Ring
import RowGroups
import SimulatedNode
import StateMachines

/// Makes the member sick that coordinates two keys and runs a group, while each node has a client of each kind.
final class SickMemberDrill {
    private enum Ailment: CaseIterable {
        case hangingDisk, slowDisk, allDisksSlow, brokenLink, oneWayLink
    }

    private enum Work: CaseIterable {
        case put, strictGet, increment, listing, program
    }

    private struct Client {
        let host: Int
        let work: Work
        /// The request in progress.
        var request: (number: Int, began: Int64)?
    }

    private static let group: ByteBuffer = ByteBuffer(string: "drill")
    /// Less than a commit of a slow disk takes, and than any wait for a silent member. In nanoseconds.
    private static let quick: Int64 = 150 * FaultInjector.millisecond

    private let cluster: ScriptedCluster
    private let ailment: Ailment
    private var generator: SeededGenerator
    private var clients: [Client] = []
    private var keys: [ByteBuffer] = []
    private var world: World { cluster.world }

    init(seed: UInt64) {
        generator = SeededGenerator(seed: seed)
        ailment = Ailment.allCases[Int(seed % UInt64(Ailment.allCases.count))]
        var options = WorldOptions(ring: RingConfiguration(partitions: 16, replicas: 3) ?? .standard)
        options.commitDelay = (500_000, 500_000)
        cluster = ScriptedCluster(options: options, seed: seed)
        cluster.world.groups = HostedGroups.Configuration(keys: .standard, limits: GroupLimits()) { _ in
            { (program, rows) throws(GroupFailure) in
                try rows.set(Self.group, to: program)
                return ProgramEnd(ByteBuffer())
            }
        }
    }

    /// Returns the first rule that is broken, if any.
    func run() -> Violation? {
        do throws(Violation) {
            try cluster.start(nodes: generator.chance(1, in: 2) ? 3 : 5)
            try play()
            return nil
        } catch {
            var violation = error
            violation.story = cluster.story
            return violation
        }
    }

    private func play() throws(Violation) {
        let owners: [SimulatedHost] = runners(at: cluster.nodes[0]).flatMap { id in world.hosts.filter { $0.id == id } }
        let victim = owners[0]
        let other = owners[1 + Int(generator.below(2))]
        let candidates = (0..<1000).lazy.map { ScriptedKey("key \($0)", in: self.cluster) }
        keys = Array(candidates.filter { $0.owners[0] === victim }.prefix(2).map(\.key))
        clients = world.running.flatMap { host in Work.allCases.map { Client(host: host, work: $0) } }
        try work(for: 1000 + Int64(generator.below(1000)))
        try expectProgress(unready: [])
        world.report("\(ailment) at host \(victim.index); the other end of a link is host \(other.index)")
        switch ailment {
        case .hangingDisk, .slowDisk:
            if ailment == .hangingDisk { victim.isDiskStuck = true } else { victim.commitFactor = 400 }
            try work(for: 4000)
            try expectProgress(unready: [victim.index])
        case .allDisksSlow:
            for host in world.hosts { host.commitFactor = 400 }
            for _ in 0..<8 {
                try work(for: 1000)
                try expect(unready: [])
            }
        case .brokenLink, .oneWayLink:
            let pair = World.pair(other.index, victim.index)
            if ailment == .brokenLink { world.network.block([pair]) } else { world.network.refuseConnections(of: pair) }
            try work(for: 12_000)
            try expectProgress(unready: [(victim.id < other.id ? other : victim).index])
        }
        world.network.unblockAll()
        for host in world.hosts { host.repairDisk() }
        cluster.run(for: 20_000)
        try work(for: 500)
        try expectProgress(unready: [])
    }

    private func runners(at node: SingleThreadedNode) -> [NodeID] {
        node.view.runners(forHead: GroupKeys.standard.head(of: Self.group))
    }

    private func expectProgress(unready: [Int]) throws(Violation) {
        try work(for: 2000, isJudged: true)
        try expect(unready: unready)
        guard Set(cluster.nodes.map { runners(at: $0).first }).count == 1 else {
            throw Violation(.sickMembersArePassedOver, "the nodes disagree about the runner")
        }
    }

    private func expect(unready: [Int]) throws(Violation) {
        let found: [Int] = world.running.filter {
            if case .ready = world.hosts[$0].node?.readiness { false } else { true }
        }
        guard found == unready else {
            throw Violation(.sickMembersArePassedOver, "the hosts \(found) are not ready, in place of \(unready)")
        }
    }

    /// Lets each client send one request after the other. If they are judged, each has to succeed quickly.
    private func work(for milliseconds: Int64, isJudged: Bool = false) throws(Violation) {
        let start = world.now
        while world.now < start + milliseconds * FaultInjector.millisecond {
            for (index, client) in clients.enumerated() {
                if let (number, began) = client.request {
                    let hasSucceeded: Bool? = outcome(of: number)
                    if isJudged, began >= start, hasSucceeded.map(!) ?? (world.now - began > Self.quick) {
                        throw Violation(
                            .sickMembersArePassedOver,
                            "at \(world.instant), a \(client.work) at host \(client.host) "
                                + (hasSucceeded == nil ? "is slow" : "fails"))
                    }
                    if hasSucceeded == nil, !isJudged || began >= start { continue }
                }
                clients[index].request = (send(client.work, to: client.host), world.now)
            }
            cluster.run(for: 80)
        }
    }

    private func send(_ work: Work, to host: Int) -> Int {
        switch work {
        case .put: cluster.submit(.put(PutRequest(key: keys[0], content: ScriptedKey.value)), to: host)
        case .strictGet:
            cluster.submit(.get(GetRequest(key: keys[0], options: RequestOptions(sloppy: false))), to: host)
        case .increment: cluster.submit(.atomic(AtomicCommand(AtomicOperation(.increment(1)), on: keys[1])), to: host)
        case .listing: cluster.submit(ListRequest(), to: host)
        case .program: cluster.submit(GroupRequest(program: ByteBuffer(integer: world.now)), for: Self.group, to: host)
        }
    }

    /// Returns whether a request has succeeded; `nil` while it is in progress.
    private func outcome(of number: Int) -> Bool? {
        if let outcome = cluster.outcomes[number] { return outcome.failure == nil }
        if let listing = cluster.listings[number] { return (try? listing.get()) != nil }
        return cluster.responses[number].map { if case .failed = $0 { false } else { true } }
    }
}
