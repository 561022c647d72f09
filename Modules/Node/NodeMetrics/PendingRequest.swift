import Coordinator
import NodeControl
import StateMachines

/// What the metrics need to know of a client's request until it is answered.
package struct PendingRequest {
    private let began: Instant
    private let operation: AnsweredRequest.Operation
    private let interface: RequestInterface
    private let isAtomic: Bool
    /// Whether a read may answer it in place of an atomic operation.
    private let needsVote: Bool

    package init(_ request: KeyRequest, via interface: RequestInterface, at now: Instant) {
        (began, self.interface) = (now, interface)
        switch request {
        case .get: (operation, isAtomic, needsVote) = (.get, false, false)
        case .put: (operation, isAtomic, needsVote) = (.init(of: request), false, false)
        case .atomic(let command):
            (operation, isAtomic, needsVote) = (.init(of: request), true, command.operation.needsVote)
        }
    }

    /// Returns the observation of the request, which the shard with this index answers now.
    package func answered(with response: KeyResponse, by shard: Int, at now: Instant) -> AnsweredRequest {
        var request: AnsweredRequest = AnsweredRequest(
            operation: operation, interface: interface, outcome: .init(of: response),
            nanoseconds: began.nanoseconds(to: now), shard: shard)
        guard isAtomic else { return request }
        switch response {
        case .found where needsVote, .absent where needsVote: break
        default: request.atomicOutcome = AtomicOutcome(response)
        }
        return request
    }
}
