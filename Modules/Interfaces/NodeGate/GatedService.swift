import ClusterMessages
import Coordinator
import NIOCore
import NodeControl

/// The node behind a ``Gate`` as a `NodeService`, for the program that runs it. An interface that is created from this
/// service uses its gate (``Gate/of(_:)``).
package final class GatedService: NodeService {
    let gate: Gate

    /// Creates the service of a gate.
    package init(_ gate: Gate) {
        self.gate = gate
    }

    package var valueByteLimit: Int { gate.valueByteLimit }

    package func perform(
        _ request: KeyRequest, via interface: RequestInterface, completion: @escaping @Sendable (KeyResponse) -> Void
    ) {
        gate.serve(request, in: RequestContext(via: interface), completion: completion)
    }

    package func list(_ request: ListRequest, completion: @escaping @Sendable (ListResponse) -> Void) {
        perform(.list(request), completion) { .failure($0) }
    }

    package func readiness(completion: @escaping @Sendable (Readiness) -> Void) {
        perform(.readiness(), completion) { .notReady("\($0)") }
    }

    package func plan(_ request: PlanRequest, completion: @escaping @Sendable (MembershipAnswer) -> Void) {
        perform(.plan(request), completion) { MembershipAnswer(.invalid, "\($0)") }
    }

    package func commit(_ request: CommitRequest, completion: @escaping @Sendable (MembershipAnswer) -> Void) {
        perform(.commit(request), completion) { MembershipAnswer(.invalid, "\($0)") }
    }

    package func quarantine(_ request: QuarantineRequest, completion: @escaping @Sendable (QuarantinePage) -> Void) {
        perform(.quarantine(request), completion) { QuarantinePage(failure: "\($0)") }
    }

    private func perform<Answer>(
        _ call: NodeCall<Answer>, _ completion: @escaping @Sendable (Answer) -> Void,
        refused: (RequestFailure) -> Answer
    ) {
        do {
            try gate.perform(call, in: RequestContext(via: .embedded), completion: completion)
        } catch {
            completion(refused(error.failure))
        }
    }

    // MARK: - Answers that have no form for a refusal, and so do not pass the gate

    package func clusterStatus(completion: @escaping @Sendable (ClusterStatus) -> Void) {
        gate.node.clusterStatus(completion: completion)
    }

    package func knownStatus(completion: @escaping @Sendable (ClusterStatus) -> Void) {
        gate.node.knownStatus(completion: completion)
    }

    package func ringStatus(completion: @escaping @Sendable (RingStatus) -> Void) {
        gate.node.ringStatus(completion: completion)
    }

    package func locate(_ key: ByteBuffer, completion: @escaping @Sendable (KeyLocation) -> Void) {
        gate.node.locate(key, completion: completion)
    }

    package func explain(_ key: ByteBuffer, completion: @escaping @Sendable (KeyExplanation) -> Void) {
        gate.node.explain(key, completion: completion)
    }

    package func repair(_ request: RepairRequest, completion: @escaping @Sendable (RepairStatus) -> Void) {
        gate.node.repair(request, completion: completion)
    }
}
