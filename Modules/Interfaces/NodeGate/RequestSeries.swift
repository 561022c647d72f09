import Coordinator
import NodeControl

/// Requests of one connection that pass the gate together: small reads, or small writes, with the node's timeout.
package struct RequestSeries: Sendable {
    /// The largest write in a series, in bytes. A caller should not add reads from which it expects larger values.
    package static let valueByteLimit: Int = 2 << 10

    private(set) var rows: [TaggedRequest] = []
    private(set) var areReads: Bool = true
    /// The size of the largest request, with which each of them counts.
    private(set) var byteCount: Int = 0

    package init() {}

    package var count: Int { rows.count }

    /// Adds a request if it is like the others, and returns whether it is.
    package mutating func append(_ request: consuming KeyRequest, tag: Int) -> Bool {
        let (isRead, size): (Bool, Int) = (request.isRead, request.byteCount)
        guard size <= Self.valueByteLimit, request.timeout == nil, rows.isEmpty || isRead == areReads else {
            return false
        }
        areReads = isRead
        byteCount = max(byteCount, size)
        rows.append(TaggedRequest(request, tag: tag))
        return true
    }

    /// Begins the next series, in the memory of this one.
    package mutating func removeAll() {
        rows.removeAll(keepingCapacity: true)
        byteCount = 0
    }
}
