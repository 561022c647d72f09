import Causality
import Coordinator
import ReplicaSync
import Ring
import StateMachines
import Testing

@testable import NodeControl
@testable import NodeRequests

/// What the pauses of the duty cycle stop.
@Suite struct PacedTransferTests {
    private static let later = Instant.zero.advanced(by: .milliseconds(10))

    @Test(arguments: [true, false])
    func `listings are short, and a backup causes a pause, if there are requests`(hasRequests: Bool) {
        let (control, all) = (Self.control(), PartitionSet.all(of: 4))
        var effects = Effects<ControlEffect>()
        if hasRequests { control.receive(.requestsServed, at: .zero, into: &effects) }
        control.receive(.backupRead(byteCount: 1 << 16), at: Self.later, into: &effects)
        #expect(control.pauseEnd == (hasRequests ? Self.later.advanced(by: .milliseconds(30)) : nil))
        let task = control.background.pacing.paced(.scan(all, from: 0, limit: 1024), at: Self.later)
        #expect(task == .scan(all, from: 0, limit: hasRequests ? 256 : 1024))
    }

    @Test func `a higher floor shortens the pauses`() {
        let control = Self.control(floor: 8 << 20)
        var effects = Effects<ControlEffect>()
        control.receive(.requestsServed, at: .zero, into: &effects)
        control.receive(
            .stored(.transfer(.outbound, .ignored), .scanned([], next: nil)), at: Self.later, into: &effects)
        #expect(control.pauseEnd == Self.later.advanced(by: .microseconds(15_625)))
    }

    @Test(arguments: [TransferKind.outbound, .hints])
    func `loading for a push causes a pause, and loading the keys of single hints does not`(kind: TransferKind) {
        let control = Self.control()
        var effects = Effects<ControlEffect>()
        control.receive(.requestsServed, at: .zero, into: &effects)
        control.receive(.stored(.transfer(kind, .ignored), .loaded([], byteCount: 0)), at: Self.later, into: &effects)
        #expect((control.pauseEnd != nil) == (kind == .outbound))
    }

    private static func control(floor: Int = DutyCycle.standardFloor) -> ControlPlane {
        let (own, ring) = (NodeID(high: 1, low: 1), RingConfiguration.standard)
        let member = Member(
            id: own, name: "n1", host: "10.0.0.1", port: 7400, state: .up,
            holdings: .all(of: ring.partitions))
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
        control.receive(.requestsServed, at: .zero, into: &effects)
        control.receive(.stored(.request(caller), .pulled(batch)), at: Self.later, into: &effects)
        _ = effects.takeAll()

        let pull = HandoffRequest.pull(PullRequest(partitions: all, from: 0, byteLimit: 1, epoch: .zero))
        let request = isPull ? pull : .inspect(.cells(all, 0..<1, seed: 0), epoch: .zero)
        for _ in 0...StepQueue.limit {
            control.receive(
                .handoffRequested(request, from: NodeID(high: 2, low: 2), caller), at: Self.later, into: &effects)
        }
        let rejections = effects.takeAll().map { if case .answerHandoff(.busy, _) = $0 { true } else { false } }
        #expect(rejections == [true])
        control.expire(at: control.pauseEnd ?? .zero, into: &effects)
        #expect(Self.tasks(in: &effects) == 1)
        // Without requests, all others follow at once.
        control.receive(.stored(.request(caller), .failed), at: Instant.zero.advanced(by: .seconds(2)), into: &effects)
        #expect(Self.tasks(in: &effects) == StepQueue.limit - 1)
    }

    private static func tasks(in effects: inout Effects<ControlEffect>) -> Int {
        effects.takeAll().count { if case .storage = $0 { true } else { false } }
    }

    @Test(arguments: [(100, 2), (1 << 16, 1)])
    func `large deliveries take turns, and a few hints do not wait`(byteCount: Int, atOnce: Int) {
        let control = Self.control()
        var effects = Effects<ControlEffect>()
        control.receive(.requestsServed, at: .zero, into: &effects)
        let entry = TransferEntry(key: ByteBuffer(repeating: 0, count: byteCount), object: Object())
        let callers = (1...2).map { ControlCaller(connection: 1, requestID: $0) }
        for caller in callers {
            let request = HandoffRequest.deliver(entries: [entry], epoch: control.view.ring.epoch)
            control.receive(
                .handoffRequested(request, from: NodeID(high: 2, low: 2), caller), at: Self.later, into: &effects)
        }
        #expect(Self.tasks(in: &effects) == atOnce)
        let stored = Self.later.advanced(by: .milliseconds(2))
        control.receive(.stored(.request(callers[0]), .done), at: stored, into: &effects)
        #expect(control.pauseEnd == (atOnce == 1 ? stored.advanced(by: .milliseconds(6)) : nil))
        control.expire(at: stored.advanced(by: .milliseconds(6)), into: &effects)
        #expect(Self.tasks(in: &effects) == 2 - atOnce)
    }

    @Test func `a batch that has arrived is a step for its receiver`() {
        let (control, all) = (Self.control(), PartitionSet.all(of: RingConfiguration.standard.partitions))
        var effects = Effects<ControlEffect>()
        control.receive(.requestsServed, at: .zero, into: &effects)
        control.receive(.backupRead(byteCount: 1), at: Self.later, into: &effects)
        let entry = TransferEntry(key: ByteBuffer(string: "a"), object: Object())
        let response = HandoffResponse.pulled(PulledBatch(entries: [entry], next: nil, refused: all, bytesLeft: 0))
        control.receive(.handoffAnswered(.transfer(.inbound, .ignored), response), at: Self.later, into: &effects)
        #expect(control.background.pacing.steps.takeFirst() != nil)
    }
}
