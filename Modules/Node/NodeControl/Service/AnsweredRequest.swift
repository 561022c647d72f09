import Causality
import Coordinator

/// A client's request for one key that has got its response, for metrics.
///
/// Only the node that the client has asked reports it, even if another node has coordinated the request.
package struct AnsweredRequest: Hashable, Sendable {
    /// What a client has asked for. The name of a case is its label in metrics.
    package enum Operation: Int, CaseIterable, Sendable {
        /// A read.
        case get
        /// A write of a value.
        case put
        /// A write of a tombstone.
        case delete

        /// Creates the operation of a request.
        package init(of request: KeyRequest) {
            switch request {
            case .get: self = .get
            case .put, .atomic: self = request.isDelete ? .delete : .put
            }
        }
    }

    /// How a request has ended. The name of a case is its label in metrics.
    package enum Outcome: Int, CaseIterable, Sendable {
        /// The request succeeded. This includes the read of a key without a value.
        case ok
        /// The request can never succeed as it is.
        case invalid
        /// A precondition was not met, or the key has too many siblings.
        case conflict
        /// The node was overloaded.
        case busy
        /// Too few replicas could be reached.
        case unavailable
        /// Too few replicas answered in time.
        case timeout
        /// A disk is full, or has failed.
        case storage

        /// Creates the outcome of a response.
        package init(of response: borrowing KeyResponse) {
            self =
                switch response {
                case .found, .absent, .written, .returned: .ok
                case .failed(.invalid), .failed(.tooLarge), .failed(.unattainable), .failed(.denied),
                    .failed(.timeIsDisputed), .failed(.valueIsStructured):
                    .invalid
                case .failed(.preconditionFailed), .failed(.tooManySiblings): .conflict
                case .failed(.busy): .busy
                case .failed(.unavailable): .unavailable
                case .failed(.timeout): .timeout
                case .failed(.storage), .failed(.full): .storage
                }
        }

        /// Whether the cluster has failed to serve the request, through no fault of the client.
        package var isFailure: Bool {
            switch self {
            case .ok, .invalid, .conflict: false
            case .busy, .unavailable, .timeout, .storage: true
            }
        }
    }

    /// What the client has asked for.
    package let operation: Operation
    /// How the request has reached the node.
    package let interface: RequestInterface
    /// How the request has ended.
    package let outcome: Outcome
    /// The time from when the shard got the request until it had the response.
    package let nanoseconds: Int64
    /// The index of that shard.
    package let shard: Int
    /// How the request has ended if it was an atomic operation.
    package var atomicOutcome: AtomicOutcome?

    /// Creates the report from its parts.
    package init(operation: Operation, interface: RequestInterface, outcome: Outcome, nanoseconds: Int64, shard: Int) {
        self.operation = operation
        self.interface = interface
        self.outcome = outcome
        self.nanoseconds = nanoseconds
        self.shard = shard
    }
}
