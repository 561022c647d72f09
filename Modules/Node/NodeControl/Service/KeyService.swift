import Coordinator

/// The interface through which a request has reached a node. The name of a case is its label in metrics.
package enum RequestInterface: Int, CaseIterable, Sendable {
    case http
    /// The binary protocol of the Swift client and the command line.
    case rpc
    case redis
    /// A call from the program that the node is part of.
    case embedded
    /// The node itself, for groups and the archive. It comes last, because metrics index by the others.
    case groups

    package static let ofClients: [RequestInterface] = allCases.filter { $0 != .groups }
}

/// What serves the requests for keys. The node does not have to be a replica of the key.
package protocol KeyService: Sendable {
    /// Calls `completion` once, on any thread, no later than the request's deadline.
    func perform(
        _ request: KeyRequest, via interface: RequestInterface, completion: @escaping @Sendable (KeyResponse) -> Void)

    /// Does the same for requests that have arrived together, outside of any trace.
    func perform(_ series: ArraySlice<TaggedRequest>, via interface: RequestInterface, for caller: any SeriesCaller)
}

extension KeyService {
    /// Performs each request by itself.
    package func perform(
        _ series: ArraySlice<TaggedRequest>, via interface: RequestInterface, for caller: any SeriesCaller
    ) {
        for row in series {
            perform(row.request, via: interface) { [tag = row.tag] in caller.receive([TaggedResponse($0, tag: tag)]) }
        }
    }
}
