import Coordinator

/// Requests of one connection that pass the gate together: small reads, or small writes, with the node's timeout.
package struct RequestSeries: Sendable {
    /// The largest write in a series, in bytes. A caller should not add reads from which it expects larger values.
    package static let valueByteLimit: Int = 2 << 10

    private(set) var requests: [KeyRequest] = []
    private(set) var areReads: Bool = true
    /// The size of the largest request, with which each of them counts.
    private(set) var byteCount: Int = 0

    package init(capacity: Int) {
        requests.reserveCapacity(capacity)
    }

    /// Adds a request if it is like the others, and returns whether it is.
    package mutating func append(_ request: KeyRequest) -> Bool {
        let size = request.byteCount
        guard size <= Self.valueByteLimit, request.timeout == nil, requests.isEmpty || request.isRead == areReads else {
            return false
        }
        areReads = request.isRead
        byteCount = max(byteCount, size)
        requests.append(request)
        return true
    }
}
