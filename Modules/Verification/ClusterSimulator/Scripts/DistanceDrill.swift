import Causality
import Coordinator
import Histories
import NodeRequests
import Ring
import RowGroups
import SimulatedNode
import StateMachines

/// Counts the round trips of lone requests between distant members, and then leaves only one member far away.
struct DistanceDrill {
    private enum Work: CaseIterable {
        case put, get, strictGet, delete, increment, groupWrite, groupRead
    }

    private static let group: ByteBuffer = ByteBuffer(string: "drill")
    /// In nanoseconds. Commits take a small part of it.
    private static let roundTrip: Int64 = 80 * FaultInjector.millisecond

    private let cluster: ScriptedCluster
    private let nodeCount: Int
    private var world: World { cluster.world }

    init(seed: UInt64) {
        nodeCount = seed.isMultiple(of: 2) ? 5 : 3
        var options = WorldOptions(ring: RingConfiguration(partitions: 16, replicas: 3) ?? .standard)
        options.commitDelay = (500_000, 500_000)
        cluster = ScriptedCluster(options: options, seed: seed)
        cluster.world.groups = HostedGroups.Configuration(keys: .standard, limits: GroupLimits()) { _ in
            { (program, rows) throws(GroupFailure) in
                if program.readableBytes > 0 { try rows.set(Self.group, to: program) }
                return ProgramEnd(try rows.value(for: Self.group) ?? ByteBuffer())
            }
        }
    }

    /// Returns the first rule that is broken, if any.
    func run() -> Violation? {
        do throws(Violation) {
            try cluster.start(nodes: nodeCount)
            try spreadAll()
            try leaveOneFar()
            world.network.remoteness = []
            cluster.run(for: 90_000)
            try expect(far: [])
            return nil
        } catch {
            var violation = error
            violation.story = cluster.story
            return violation
        }
    }

    private func spreadAll() throws(Violation) {
        world.network.remoteness = Array(repeating: Self.roundTrip / 2, count: nodeCount)
        cluster.run(for: 60_000)
        try expect(far: [])
        let groupOwners: [SimulatedHost] = ScriptedKey(headOf: "drill", in: cluster).owners
        try expect(.groupWrite, on: Self.group, at: groupOwners[0], takes: 0...8)
        for host in groupOwners { try expect(.groupRead, on: Self.group, at: host, takes: 1...1) }
        for (number, host) in world.hosts.enumerated() {
            for key in (0..<4).map({ ScriptedKey("key \(number) \($0)", in: cluster) }) {
                // The first owner coordinates every put, so any other node needs a round trip to it.
                let isFirst: Bool = key.owners[0] === host
                // Only the first forward to a coordinator asks for its time.
                for _ in 0..<8 where !isFirst { try expect(.put, on: key.key, at: host, takes: 2...3) }
                cluster.run(for: isFirst ? 0 : 700)
                try expect(.put, on: key.key, at: host, takes: isFirst ? 1...1 : 2...2)
                try expect(.get, on: key.key, at: host, takes: 1...1)
            }
        }
    }

    private func leaveOneFar() throws(Violation) {
        let far: SimulatedHost = ScriptedKey(headOf: "drill", in: cluster).owners[0]
        world.network.remoteness = world.hosts.map { $0 === far ? Self.roundTrip / 2 : 0 }
        cluster.run(for: 90_000)
        try expect(far: [far.id])
        for host in world.hosts where host !== far {
            for number in 0..<16 {
                for work in Work.allCases {
                    let key = ByteBuffer(string: "\(work == .increment ? "counter" : "near") \(host.index) \(number)")
                    try expect(work, on: key, at: host, takes: 0...0)
                }
            }
        }
        try overtakeReads(at: far, from: ScriptedKey(headOf: "drill", in: cluster).owners[1])
    }

    /// A write ends while the far owner still waits for an earlier read of the head. Its next read must see the write.
    private func overtakeReads(at far: SimulatedHost, from near: SimulatedHost) throws(Violation) {
        var read = GroupRequest(program: ByteBuffer(), isRead: true)
        read.suitsAnyOwner = true
        for lead in stride(from: Int64(10), to: 80, by: 10) {
            _ = cluster.submit(read, for: Self.group, to: far.index)
            cluster.run(for: lead)
            let value = ByteBuffer(string: "after \(lead) ms")
            guard perform(.groupWrite, on: value, at: near) else { throw Violation(.goodput, "a write fails") }
            guard case .done(value)? = cluster.ask(read, on: Self.group, of: far) else {
                throw Violation(.groupsAreLinearizable, "the far owner misses a write \(lead) ms after another read")
            }
            cluster.run(for: 1000)
        }
    }

    private func expect(far: [NodeID]) throws(Violation) {
        let names: [String] = cluster.nodes[0].view.ring.members.filter { far.contains($0.id) }.map(\.name)
        for node in cluster.nodes {
            let named = node.notes.filter { $0.contains("is far") }.map { String($0.prefix { $0 != " " }) }
            guard named == names else {
                throw Violation(.requestsTakeShortestWays, "a node takes \(named) for far, in place of \(names)")
            }
        }
    }

    private func expect(_ work: Work, on key: ByteBuffer, at host: SimulatedHost, takes limits: ClosedRange<Int64>)
        throws(Violation)
    {
        let began: Int64 = world.now
        guard perform(work, on: key, at: host) else { throw Violation(.goodput, "a \(work) of the script fails") }
        let count: Int64 = (world.now - began) / Self.roundTrip
        guard limits.contains(count) else {
            throw Violation(.requestsTakeShortestWays, "a \(work) at host \(host.index) takes \(count) round trips")
        }
        cluster.run(for: 100)
    }

    private func perform(_ work: Work, on key: ByteBuffer, at host: SimulatedHost) -> Bool {
        let request: KeyRequest
        switch work {
        case .put: request = .put(PutRequest(key: key, content: ScriptedKey.value))
        case .delete: request = .put(PutRequest(key: key, content: .tombstone))
        case .get, .strictGet: request = .get(GetRequest(key: key, options: RequestOptions(sloppy: work == .get)))
        case .increment: request = .atomic(AtomicCommand(AtomicOperation(.increment(1)), on: key))
        case .groupWrite, .groupRead:
            var program = GroupRequest(program: work == .groupRead ? ByteBuffer() : key, isRead: work == .groupRead)
            program.suitsAnyOwner = true
            return cluster.ask(program, on: Self.group, of: host).map { $0.failure == nil } ?? false
        }
        return cluster.ask(request, of: host.index).map { if case .failed = $0 { false } else { true } } ?? false
    }
}
