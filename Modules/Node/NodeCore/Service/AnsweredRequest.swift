import Causality
public import Coordinator

/// The interface through which a client's request has reached a node. The name of a case is its label in metrics.
public enum ClientInterface: Int, CaseIterable, Sendable {
    /// The HTTP API.
    case http
    /// The binary protocol of the Swift client and the command line.
    case rpc
    /// The Redis protocol.
    case redis
    /// A call from the program that the node is part of.
    case embedded
}

/// A client's request for one key that has got its response, for metrics.
///
/// Only the node that the client has asked reports it, even if another node has coordinated the request.
public struct AnsweredRequest: Hashable, Sendable {
    /// What a client has asked for. The name of a case is its label in metrics.
    public enum Operation: Int, CaseIterable, Sendable {
        /// A read.
        case get
        /// A write of a value.
        case put
        /// A write of a tombstone.
        case delete

        /// Creates the operation of a request.
        @inlinable
        public init(_ request: Request) {
            guard case .put(let put) = request else {
                self = .get
                return
            }
            self = if case .tombstone = put.content { .delete } else { .put }
        }

        package init(of request: KeyRequest) {
            switch request {
            case .get: self = .get
            case .put, .atomic: self = request.isDelete ? .delete : .put
            }
        }
    }

    /// How a request has ended. The name of a case is its label in metrics.
    public enum Outcome: Int, CaseIterable, Sendable {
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
        public init(_ response: borrowing Response) {
            self =
                switch response {
                case .found, .absent, .written: .ok
                case .failed(.invalid), .failed(.tooLarge), .failed(.unattainable): .invalid
                case .failed(.preconditionFailed), .failed(.tooManySiblings): .conflict
                case .failed(.busy): .busy
                case .failed(.unavailable): .unavailable
                case .failed(.timeout): .timeout
                case .failed(.storage): .storage
                }
        }

        package init(of response: KeyResponse) {
            if case .failed = response { self.init(Response(response)) } else { self = .ok }
        }

        /// Whether the cluster has failed to serve the request, through no fault of the client.
        public var isFailure: Bool {
            switch self {
            case .ok, .invalid, .conflict: false
            case .busy, .unavailable, .timeout, .storage: true
            }
        }
    }

    /// What the client has asked for.
    public let operation: Operation
    /// How the request has reached the node.
    public var interface: ClientInterface { ClientInterface(origin) }
    /// The same, including interfaces that ``ClientInterface`` lacks.
    package let origin: RequestInterface
    /// How the request has ended.
    public let outcome: Outcome
    /// The time from when the shard got the request until it had the response.
    public let nanoseconds: Int64
    /// The index of that shard.
    public let shard: Int
    /// How the request has ended if it was an atomic operation.
    package var atomicOutcome: AtomicOutcome?

    /// Creates the report from its parts.
    public init(operation: Operation, interface: ClientInterface, outcome: Outcome, nanoseconds: Int64, shard: Int) {
        self.init(
            operation: operation, via: RequestInterface(interface), outcome: outcome, nanoseconds: nanoseconds,
            shard: shard)
    }

    package init(operation: Operation, via origin: RequestInterface, outcome: Outcome, nanoseconds: Int64, shard: Int) {
        self.operation = operation
        self.origin = origin
        self.outcome = outcome
        self.nanoseconds = nanoseconds
        self.shard = shard
    }
}
