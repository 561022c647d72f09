import Coordinator

/// The interface through which a request has reached a node. The name of a case is its label in metrics. Unlike
/// ``ClientInterface``, it can get further cases.
package enum RequestInterface: Int, CaseIterable, Sendable {
    case http, rpc, redis, embedded
    /// The node itself, for groups and the archive. It comes last, because metrics index by the others.
    case groups

    package static let ofClients: [RequestInterface] = allCases.filter { $0 != .groups }

    package init(_ interface: ClientInterface) {
        self =
            switch interface {
            case .http: .http
            case .rpc: .rpc
            case .redis: .redis
            case .embedded: .embedded
            }
    }
}

extension ClientInterface {
    /// Creates the public interface that is nearest to one.
    package init(_ interface: RequestInterface) {
        self =
            switch interface {
            case .http: .http
            case .rpc: .rpc
            case .redis: .redis
            case .embedded, .groups: .embedded
            }
    }
}

/// What serves the requests for keys behind a gate. ``NodeService`` is the public form, without atomic operations.
package protocol KeyService: Sendable {
    /// Calls `completion` once, on any thread, no later than the request's deadline.
    func perform(
        _ request: KeyRequest, via interface: RequestInterface, completion: @escaping @Sendable (KeyResponse) -> Void)
}

extension NodeService where Self: KeyService {
    package func serve(
        _ request: Request, via interface: ClientInterface, completion: @escaping @Sendable (Response) -> Void
    ) {
        perform(KeyRequest(request), via: RequestInterface(interface)) { completion(Response($0)) }
    }
}
