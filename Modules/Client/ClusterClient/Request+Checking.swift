import Causality
import Coordinator
import KeyQueries
import StateMachines

extension GetRequest {
    /// Throws `invalid` if no node would accept the request.
    package func check() throws(ClientFailure) {
        try key.checkAsKey()
        try options.check()
    }
}

extension PutRequest {
    /// Throws `invalid` if no node would accept the request.
    package func check() throws(ClientFailure) {
        try key.checkAsKey()
        try options.check()
        if case .value(_, let contentType) = content { try contentType.checkAsContentType() }
    }
}

extension ListRequest {
    /// Throws `invalid` if no node would accept the request.
    package func check() throws(ClientFailure) {
        if let flaw { throw .invalid(flaw.description) }
        try options.check()
    }
}

extension KeyQuery {
    /// Throws `invalid` if no node would accept the query.
    package func check() throws(ClientFailure) {
        if let flaw { throw .invalid(flaw.description) }
        if case .range(let request) = self { try request.options.check() }
    }
}

extension ByteBuffer {
    /// Throws `invalid` if these are too few or too many bytes for a key.
    package func checkAsKey() throws(ClientFailure) {
        guard (1...RequestLimits.keyBytes).contains(readableBytes) else {
            throw .invalid("a key must have 1 to \(RequestLimits.keyBytes) bytes; this one has \(readableBytes)")
        }
    }
}

extension String {
    /// Throws `invalid` if this is too long for a content type.
    func checkAsContentType() throws(ClientFailure) {
        guard utf8.count <= CausalityLimits.contentTypeBytes else {
            throw .invalid("a content type must have at most \(CausalityLimits.contentTypeBytes) bytes")
        }
    }
}

extension RequestOptions {
    fileprivate func check() throws(ClientFailure) {
        func check(_ size: QuorumSize?) throws(ClientFailure) {
            guard case .count(let count)? = size, !(1...QuorumSize.limit).contains(Int(count)) else { return }
            throw .invalid("a number of replicas must be 1 to \(QuorumSize.limit), not \(count)")
        }
        // Not a loop, whose array would be allocated for each request.
        try check(read)
        try check(write)
        try check(primaryRead)
        try check(primaryWrite)
        try check(durableWrite)
        guard primaryRead != .local, primaryWrite != .local, durableWrite != .local else {
            throw .invalid("only read and write can be local. The other quorums then count the owners of the zone")
        }
    }
}
