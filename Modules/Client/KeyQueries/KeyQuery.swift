import Coordinator
import StateMachines

/// A client's request that concerns the order of keys, or their changes.
package enum KeyQuery: Equatable, Sendable {
    case range(RangeRequest)
    case changes(ChangesRequest)
    /// Only interfaces in the node's own process send this.
    case key(KeyWait)

    /// The bytes with which all keys begin that the answer may show.
    package var prefix: ByteBuffer {
        switch self {
        case .range(let request): request.prefix
        case .changes(let request): request.prefix
        case .key(let wait): wait.get.key
        }
    }

    /// The reason why no node accepts the query, or `nil` if it is valid.
    package var flaw: RequestFailure? {
        switch self {
        case .range(let request): request.flaw
        case .changes(let request): request.flaw
        case .key(let wait): ChangesRequest(wait: wait.wait).flaw
        }
    }
}

/// The answer to a ``KeyQuery``.
package enum QueryAnswer: Equatable, Sendable {
    case range(ListedRange)
    case changes(ListedChanges)
    /// The read that has met the condition of a ``KeyWait``, or `nil` if the time is over. Values count as expired by
    /// `time`, in milliseconds since 1970.
    case key(KeyResponse?, time: UInt64)
    /// The feed cannot be complete from this cursor on, for this reason.
    case resync(String)
    case failed(RequestFailure)
}
