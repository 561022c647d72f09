import Coordinator

/// What a ``SystemClient`` is to send to its node.
public enum SystemRequest: Equatable, Sendable {
    /// Read a key.
    case get(GetRequest)
    /// Write or delete a key.
    case put(PutRequest)

    /// The quorums and the timeout of the request.
    public var options: RequestOptions {
        switch self {
        case .get(let request): request.options
        case .put(let request): request.options
        }
    }
}

/// What a node has answered to a ``SystemRequest``.
public enum SystemResponse: Equatable, Sendable {
    /// The object that a read has found. It may contain only tombstones.
    case found(Object)
    /// The key does not exist.
    case absent
    /// The write was acknowledged, with this dot and, if the request has asked for it, the object that it has left.
    case written(dot: Dot, object: Object?)
    /// The request has failed.
    case failed(RequestFailure)
}

/// A client that can also send atomic operations.
protocol AtomicSystemClient: SystemClient {
    /// Sends an operation as ``SystemClient/respond(to:)`` sends a request.
    func perform(_ command: AtomicCommand) async -> KeyResponse?
}

extension SystemClient {
    /// Sends a request of a workload. An atomic operation fails if the system has none.
    func send(_ request: KeyRequest) async -> KeyResponse? {
        let response: SystemResponse?
        switch request {
        case .get(let get): response = await respond(to: .get(get))
        case .put(let put): response = await respond(to: .put(put))
        case .atomic(let command):
            guard let client = self as? any AtomicSystemClient else {
                return .failed(.invalid("the system has no atomic operations"))
            }
            return await client.perform(command)
        }
        return switch response {
        case .found(let object): .found(object)
        case .absent: .absent
        case .written(let dot, let object): .written(dot: dot, object: object)
        case .failed(let failure): .failed(failure)
        case nil: nil
        }
    }
}
