import Causality
import Coordinator
import Histories
import NodeRequests
import RPCFraming
import Ring
import SimulatedNode
import StateMachines

/// Writes of one key through different nodes, which go wrong unless its first owner coordinates all of them.
enum RaceScript: CaseIterable {
    /// A client reads a put that is under way, and replaces it with the context of that read.
    case replacement
    /// The same without a context, by a delete or a put.
    case removal
    /// Two puts of a new key begin at about the same time.
    case overlap
    /// The same for a put and a delete.
    case putBesideDelete
    /// A put of a new key overlaps its first increments.
    case putBesideIncrement
    /// A strict reader watches the consecutive puts of a single writer.
    case singleWriter
    /// One client's puts follow each other, while a fallback stands in for an owner.
    case consecutivePuts
    /// The first owner rejects the copies of other nodes, and then checks a condition.
    case rejectingOwner

    private static let rule: Invariant = .healthyKeysAreRegisters

    /// Plays the script that the seed chooses with new keys. Each round has another delay between its requests.
    static func run(seed: UInt64) -> Violation? {
        let script: RaceScript = allCases[Int(seed % UInt64(allCases.count))]
        var options: WorldOptions = WorldOptions(ring: RingConfiguration(partitions: 16, replicas: 3) ?? .standard)
        if script == .rejectingOwner { options.shards = 1 }
        return ScriptedCluster(options: options, seed: seed).play(nodes: script == .consecutivePuts ? 5 : 3) {
            (cluster) throws(Violation) in
            for round in 0..<script.roundCount {
                try script.play(RacingClient(key: ScriptedKey("\(script) \(round)", in: cluster)), round: round)
                cluster.world.network.delays = cluster.world.network.delays.map { _ in 0 }
            }
        }
    }

    private var roundCount: Int64 { self == .consecutivePuts ? 1 : self == .putBesideIncrement ? 120 : 12 }

    private func play(_ client: RacingClient, round: Int64) throws(Violation) {
        switch self {
        case .replacement, .removal: try replace(client, by: round.isMultiple(of: 2) ? nil : "new")
        case .overlap: try overlap(client, with: "second", after: round / 4)
        case .putBesideDelete: try overlap(client, with: nil, after: round / 4)
        case .putBesideIncrement: try increment(client, round: round)
        case .singleWriter: try watchWriter(client)
        case .consecutivePuts: try putBesideFallback(client)
        case .rejectingOwner: try reject(client, with: round.isMultiple(of: 2) ? .busy : nil)
        }
    }

    private func replace(_ client: RacingClient, by value: String?) throws(Violation) {
        client.delay(from: client.b, to: client.a, by: 25)
        let first: Int = client.write("old", at: client.b)
        let context: CausalContext = try client.waitFor("old", at: client.c)
        let second: Int = client.write(value, at: client.a, seeing: self == .replacement ? context : nil)
        try client.expectSuccess(of: first, second)
        try client.expect(oneOf: value.map { [$0] } ?? [], by: .readersWritesLast)
    }

    private func overlap(_ client: RacingClient, with value: String?, after milliseconds: Int64) throws(Violation) {
        for (from, to) in [(client.a, client.b), (client.b, client.a)] {
            client.delay(from: from, to: to, by: 4)
            client.delay(from: from, to: client.c, by: 20)
        }
        let first: Int = client.write("first", at: client.b)
        client.cluster.run(for: milliseconds)
        try client.expectSuccess(of: first, client.write(value, at: client.a))
        try client.expect(oneOf: ["first"], value.map { [$0] } ?? [], by: Self.rule)
    }

    private func increment(_ client: RacingClient, round: Int64) throws(Violation) {
        let (from, to): (SimulatedHost, SimulatedHost) = round % 2 == 0 ? (client.b, client.a) : (client.a, client.b)
        client.delay(from: from, to: to, by: 10)
        if round % 4 < 2 { client.delay(from: from, to: client.c, by: 10) }
        let command: AtomicCommand = AtomicCommand(AtomicOperation(.increment(1)), on: client.key.key)
        var (put, increments): (Int, [Int]) = (0, [])
        for millisecond in 0..<Int64(30) {
            if millisecond == round / 4 { put = client.write("100", at: client.b) }
            if (10..<20).contains(millisecond) {
                increments.append(client.cluster.submit(.atomic(command), to: client.a.index))
            }
            client.cluster.run(for: 1)
        }
        let sums: [Int] = try increments.map { (request) throws(Violation) in Int(try client.key.sum(of: request)) ?? 0
        }
        try client.expectSuccess(of: put)
        let last: Sibling.Content? = try client.read(at: client.a, RequestOptions(sloppy: false)).latest(at: 0)?.content
        guard case .value(let bytes, _) = last, Int(String(buffer: bytes)) == 100 + sums.count(where: { $0 > 100 })
        else {
            throw Violation(.atomicsAreLinearizable, "a put of 100 and increments to \(sums) leave another value")
        }
    }

    private func watchWriter(_ client: RacingClient) throws(Violation) {
        client.delay(from: client.a, to: client.b, by: 25)
        try client.expectSuccess(of: client.write("old", at: client.a, isStrict: true))
        let put: Int = client.write("new", at: client.b, isStrict: true)
        while client.cluster.responses[put] == nil {
            let values: [String] = try client.read(at: client.c, RequestOptions(sloppy: false)).values
            guard values.count == 1 else { throw Violation(.linearizable, "a strict read finds \(values)") }
        }
        try client.expectSuccess(of: put)
        try client.expect(oneOf: ["new"], by: .linearizable)
    }

    private func putBesideFallback(_ client: RacingClient) throws(Violation) {
        client.cluster.world.end(client.c, by: .kill)
        client.cluster.run(for: 10_000)
        client.delay(from: client.a, to: client.b, by: 25)
        try client.expectSuccess(of: client.write("old", at: client.a))
        client.a.commitFactor = 200
        try client.expectSuccess(of: client.write("new", at: client.b))
        client.a.commitFactor = 1
        try client.cluster.restart(client.c)
        try client.expect(oneOf: ["new"], by: .plainWritesReplace)
    }

    /// Answers in place of A: with this response, or else with a different view.
    private func reject(_ client: RacingClient, with response: PeerResponse?) throws(Violation) {
        let (world, holds): (World, Holds) = (client.cluster.world, client.cluster.holds)
        let copies: Holds.Hold = holds.add([.store], from: client.b, to: client.a)
        client.delay(from: client.b, to: client.c, by: 25)
        client.delay(from: client.c, to: client.b, by: 25)
        let put: Int = client.write("first", at: client.b)
        client.cluster.run(for: 3)
        for var frame in copies.messages.map(\.frame) {
            (frame.header.flags, frame.payload) = (.reply, ByteBuffer())
            (response ?? .differentView(client.cluster.nodes[0].view.ring.epoch))
                .encode(into: &frame.payload)
            world.deliver(.node(.answered(frame, by: client.a.id, lane: 0)), to: client.b, life: client.b.life)
        }
        try client.expectSuccess(of: put)
        let conditional: Int = client.write("second", at: client.a, if: .absent)
        guard case .failed(.preconditionFailed) = client.cluster.response(to: conditional) else {
            throw Violation(Self.rule, "a condition misses the put that was acknowledged before it")
        }
        holds.lose()
    }
}
