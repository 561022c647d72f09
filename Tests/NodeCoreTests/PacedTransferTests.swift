import Causality
import Coordinator
import ReplicaHandoff
import Ring
import StateMachines
import Testing

@testable import NodeCore

/// How latencies reach the pacer, and what its pauses stop.
@Suite struct PacedTransferTests {
    @Test(arguments: [(10, [10, 10, 10]), (500, [])])
    func `a shard reports latencies once per window, unless it is nearly idle`(milliseconds: Int, counts: [Int]) throws
    {
        var run = try RequestShardTests.Run()
        var reported: [Int] = []
        _ = run.wait(.seconds(5))
        for _ in 0..<31 {
            let (own, others, _) = try run.beginWrite()
            var effects = run.wait(.milliseconds(1)) + run.receive(.committed(own, nil))
            for call in others {
                effects += run.receive(.replicaResponse(call, .stored(durable: true)))
            }
            for case .paceTransfers(let latencies) in effects + run.wait(.milliseconds(milliseconds - 1)) {
                reported.append(latencies.count)
            }
        }
        #expect(reported == counts)
    }

    @Test func `work rests by the cluster's time, and listings are short while there are requests`() {
        let control = Self.control()
        var effects = Effects<ControlEffect>()
        control.set(wall: 1900 * 1_000_000 + 1700, at: .zero)
        control.receive(.measured(RequestLatencies()), at: .zero, into: &effects)
        control.receive(.backupRead(byteCount: 1), at: .zero, into: &effects)
        #expect(control.pauseEnd == Instant.zero.advanced(by: .milliseconds(200)))
        let all = PartitionSet.all(of: 4)
        #expect(control.pacing.paced(.scan(all, from: 0, limit: 1024), at: .zero) == .scan(all, from: 0, limit: 256))
    }

    @Test(arguments: [true, false])
    func `a backup causes a pause if there are requests`(hasRequests: Bool) {
        let control = Self.control()
        var effects = Effects<ControlEffect>()
        if hasRequests { control.receive(.measured(RequestLatencies()), at: .zero, into: &effects) }
        control.receive(.backupRead(byteCount: 1 << 16), at: .zero, into: &effects)
        #expect(control.pauseEnd == (hasRequests ? Instant.zero.advanced(by: .milliseconds(125)) : nil))
    }

    @Test func `a backup does not extend a pause, and lets what has waited go first`() {
        let control = Self.control()
        var effects = Effects<ControlEffect>()
        let end = Instant.zero.advanced(by: .milliseconds(125))
        control.receive(.measured(RequestLatencies()), at: .zero, into: &effects)
        for _ in 0..<2 { control.receive(.backupRead(byteCount: 1 << 16), at: .zero, into: &effects) }
        #expect(control.pauseEnd == end)
        let pull = PullRequest(
            partitions: .all(of: control.view.ring.configuration.partitions), from: 0, byteLimit: 1, epoch: .zero)
        let caller = ControlCaller(connection: 1, requestID: 1)
        control.receive(
            .handoffRequested(.pull(pull), from: NodeID(high: 2, low: 2), caller), at: .zero, into: &effects)
        _ = effects.takeAll()
        control.receive(.backupRead(byteCount: 1 << 16), at: end, into: &effects)
        #expect(effects.takeAll().contains { if case .storage(.pull, _) = $0 { true } else { false } })
        #expect(control.pauseEnd == end.advanced(by: .milliseconds(125)))
    }

    @Test(arguments: [(true, 125), (false, 750)])
    func `listed entries cause a longer pause if they will be dropped`(isHeld: Bool, milliseconds: Int) {
        let control = Self.control(isHolder: isHeld)
        var effects = Effects<ControlEffect>()
        let entries = (0..<1024).map { OfferRequest.Entry(token: $0, hash: 0) }
        control.receive(.measured(RequestLatencies()), at: .zero, into: &effects)
        control.receive(
            .stored(.transfer(.outbound, .ignored), .scanned(entries, next: nil)), at: .zero, into: &effects)
        #expect(control.pauseEnd == Instant.zero.advanced(by: .milliseconds(milliseconds)))
    }

    @Test func `a higher floor shortens the pauses`() {
        let control = Self.control(floor: 16 << 20)
        var effects = Effects<ControlEffect>()
        control.receive(.measured(RequestLatencies()), at: .zero, into: &effects)
        control.receive(.backupRead(byteCount: 1 << 19), at: .zero, into: &effects)
        #expect(control.pauseEnd == Instant.zero.advanced(by: .milliseconds(125)))
    }

    private static func control(isHolder: Bool = true, floor: Int = TransferPacer.standardFloor) -> ControlPlane {
        let (own, ring) = (NodeID(high: 1, low: 1), RingConfiguration.standard)
        let member = Member(
            id: own, name: "n1", host: "10.0.0.1", port: 7400, state: .up,
            holdings: isHolder ? .all(of: ring.partitions) : .none(of: ring.partitions))
        var configuration = ControlConfiguration(cluster: "virtual", ring: ring)
        configuration.transferFloor = floor
        return ControlPlane(
            own: own, membership: Membership([member]), restoredIncarnation: 1, configuration: configuration, seed: 1)
    }

    @Test(arguments: [true, false])
    func `a limited number of pulls and queries wait for the end of a pause`(isPull: Bool) {
        let (control, all) = (Self.control(), PartitionSet.all(of: RingConfiguration.standard.partitions))
        var effects = Effects<ControlEffect>()
        let caller = ControlCaller(connection: 1, requestID: 1)
        let entry = TransferEntry(key: ByteBuffer(repeating: 0, count: 1 << 16), object: Object())
        let batch = PulledBatch(entries: [entry], next: nil, refused: all, bytesLeft: 0)
        control.receive(.measured(RequestLatencies()), at: .zero, into: &effects)
        control.receive(.stored(.request(caller), .pulled(batch)), at: .zero, into: &effects)
        _ = effects.takeAll()

        let pull = HandoffRequest.pull(PullRequest(partitions: all, from: 0, byteLimit: 1, epoch: .zero))
        let request = isPull ? pull : .inspect(.cells(all, 0..<1, seed: 0), epoch: .zero)
        for _ in 0...WaitingRequest.limit {
            control.receive(
                .handoffRequested(request, from: NodeID(high: 2, low: 2), caller), at: .zero, into: &effects)
        }
        let rejections = effects.takeAll().map { if case .answerHandoff(.busy, _) = $0 { true } else { false } }
        #expect(rejections == [true])
        control.expire(at: control.nextDeadline ?? .zero, into: &effects)
        let reads = effects.takeAll().count { if case .storage = $0 { true } else { false } }
        #expect(reads == WaitingRequest.limit)
    }
}
