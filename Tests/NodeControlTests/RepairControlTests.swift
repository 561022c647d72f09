import ReplicaSync
import Ring
import StateMachines
import Testing

@testable import NodeControl

/// How the control plane serves and paces anti-entropy.
@Suite struct RepairControlTests {
    private let caller = ControlCaller(connection: 1, requestID: 1)
    private let ids = (0..<3).map { NodeID(high: 1, low: $0) }

    /// Returns the effects of an event at a node that has clients, holds nothing, and has the record of an old release.
    private func outcome(of event: ControlEvent) -> (effects: [ControlEffect], isPaused: Bool) {
        let members = ids.map {
            Member(
                id: $0, name: "n\($0.low)", host: "10.0.0.\($0.low)", port: 7400, state: .up,
                holdings: $0 == ids[0] ? .none(of: 1024) : .all(of: 1024),
                softwareVersion: $0 == ids[2] ? "0.2.0" : Release.version)
        }
        let control = ControlPlane(
            own: ids[0], membership: Membership(members), restoredIncarnation: 1,
            configuration: ControlConfiguration(cluster: "virtual", ring: .standard), seed: 1)
        var effects = Effects<ControlEffect>()
        control.receive(.requestsServed, at: .zero, into: &effects)
        _ = effects.takeAll()
        control.receive(event, at: Instant.zero.advanced(by: .milliseconds(1)), into: &effects)
        return (effects.takeAll(), control.pauseEnd != nil)
    }

    private func effects(of query: CopyQuery) -> [ControlEffect] {
        outcome(of: .handoffRequested(.inspect(query, epoch: .zero), from: ids[1], caller)).effects
    }

    @Test func `a command is passed on to all other members`() {
        let recipients: [NodeID] = outcome(of: .repair(.pause)).effects.compactMap {
            if case .handoff(.direct, let node, _) = $0 { node } else { nil }
        }
        #expect(recipients == [ids[1], ids[2]])
    }

    @Test(arguments: [1024, 2048])
    func `a query for partitions that are not held or do not exist is refused`(count: Int) {
        let refusals = effects(of: .digests(.all(of: count), groupSize: 1)).map {
            if case .answerHandoff(.differentView, _) = $0 { true } else { false }
        }
        #expect(refusals == [true])
    }

    @Test func `batches are smaller while there are requests`() {
        let tasks: [StorageTask?] = effects(of: .load([], byteLimit: HandoffLimits.batchBytes)).map {
            if case .storage(let task, _) = $0 { task } else { nil }
        }
        #expect(tasks == [.inspect(.load([], byteLimit: 128 << 10))])
    }

    @Test(
        arguments: [
            .inspected(.cells([], digest: 0, entryCount: 2000)),
            .scrubbed(through: 0, records: 1, byteCount: 64_000, isDigestWrong: false),
        ] as [StorageAnswer])
    func `reads for comparisons and for the scrub cause a pause`(answer: StorageAnswer) {
        #expect(outcome(of: .stored(.request(caller), answer)).isPaused)
    }
}
