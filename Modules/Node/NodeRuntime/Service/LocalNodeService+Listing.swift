import Coordinator

extension LocalNodeService {
    func list(_ request: ListRequest, completion: @escaping @Sendable (ListResponse) -> Void) {
        onControlLoop {
            self.control.list(request, completion)
        } stopped: { _ in
            completion(.failure(.stopped))
        }
    }
}

extension RequestFailure {
    /// The failure of a listing at a node that has stopped.
    static let stopped = RequestFailure.unavailable(required: 1, available: 0, missing: [], outcome: .notApplied)
}
