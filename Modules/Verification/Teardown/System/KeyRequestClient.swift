import Coordinator

/// A client that also sends atomic operations, which the public protocol does not have.
protocol KeyRequestClient: SystemClient {
    func perform(_ request: KeyRequest) async -> Response?
}

extension SystemClient {
    func respond(toAny request: KeyRequest) async -> Response? {
        if let client = self as? any KeyRequestClient { return await client.perform(request) }
        guard let request = Request(request) else { return .failed(.invalid("the system has no atomic operations")) }
        return await respond(to: request)
    }
}
