import Causality
import Coordinator
import Histories
import RPCFraming
import Ring
import SimulatedNode
import StateMachines

/// A cluster forms, grows by ten members and loses three. The drill counts what its members send.
package final class GrowthDrill {
    /// The bytes that a member sends, as the mean of all.
    package struct Traffic: Sendable {
        /// While all join at once, for each of them.
        package var forming: Int = 0
        /// In a second at rest.
        package var resting: Int = 0
        package var growing: Int = 0
        package var shrinking: Int = 0

        /// Returns the phases in which this traffic has grown faster than the number of members, by over a quarter.
        package func excess(over smaller: Traffic, memberRatio: Double) -> [String] {
            let phases: [(String, KeyPath<Traffic, Int>)] = [
                ("forming", \.forming), ("resting", \.resting), ("growing", \.growing), ("shrinking", \.shrinking),
            ]
            return phases.filter { Double(self[keyPath: $1]) > 1.25 * memberRatio * Double(smaller[keyPath: $1]) }
                .map { $0.0 }
        }
    }

    package static let memberCounts: ClosedRange<Int> = 4...(World.pairStride - joiningCount)
    private static let joiningCount: Int = 10
    private static let keyCount: Int = 300
    private static let restSeconds: Int = 60

    private let cluster: ScriptedCluster
    private let memberCount: Int
    private var byteCount: Int = 0
    private var world: World { cluster.world }

    package init(members: Int, partitions: Int = RingConfiguration.standard.partitions, seed: UInt64) {
        var options = WorldOptions(ring: RingConfiguration(partitions: partitions) ?? .standard)
        (options.hostLimit, options.shards, options.balancesTables) = (members + Self.joiningCount, 1, true)
        cluster = ScriptedCluster(options: options, seed: seed)
        memberCount = members
    }

    package func run() throws(Violation) -> Traffic {
        world.observer = { [unowned self] in byteCount += $1.reduce(0) { $0 + Self.byteCount(of: $1) } }
        var traffic = Traffic()
        traffic.forming = try measure { () throws(Violation) in try cluster.start(nodes: memberCount) } / memberCount
        for key in keys { try key.write(ScriptedKey.value) }
        traffic.resting = try measure { cluster.run(for: Int64(Self.restSeconds) * 1000) } / Self.restSeconds
        traffic.growing = try measure(grow)
        traffic.shrinking = try measure(shrink)
        for key in keys where key.read(.all, at: world.hosts[0]) != true {
            throw Violation(.ownersAlike, "\(String(buffer: key.key)) cannot be read from all of its owners")
        }
        return traffic
    }

    private var keys: [ScriptedKey] { (0..<Self.keyCount).map { ScriptedKey("key-\($0)", in: cluster) } }

    private func grow() throws(Violation) {
        for index in 0..<Self.joiningCount {
            try cluster.starting { try world.add(joining: world.invitation(from: index % memberCount)) }
        }
        try awaitRest(after: "the joins")
    }

    /// Two machines fail together, which any key survives. The third fails when the others have restored their copies.
    private func shrink() throws(Violation) {
        for lost in [world.hosts[1...2], world.hosts[3...3]] {
            for host in lost {
                host.isGone = true
                world.end(host, by: .powerCut)
            }
            cluster.run(for: 20_000)
            for host in lost {
                world.apply(.remove(host.id))
                cluster.run(for: 100)
            }
            try awaitRest(after: "a removal")
        }
    }

    private func awaitRest(after change: String) throws(Violation) {
        guard cluster.run(for: 300_000, step: 500, until: { ClusterChecker(world: world).isAtRest }) else {
            throw Violation(.comesToRest, "the cluster is not at rest five minutes after \(change)")
        }
    }

    private func measure(_ phase: () throws(Violation) -> Void) throws(Violation) -> Int {
        byteCount = 0
        try phase()
        return byteCount / cluster.nodes.count
    }

    private static func byteCount(of effect: NodeEffect) -> Int {
        switch effect {
        case .send(let datagram, _): datagram.readableBytes
        case .ask(let frame, _, _), .pushPull(let frame, _), .answer(let frame, _):
            FrameHeader.byteCount + frame.payload.readableBytes
        default: 0
        }
    }
}
