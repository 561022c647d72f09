import KeyQueries
import StateMachines

/// One page of a feed: keys that have changed, in no order, each with its latest state.
public struct ChangePage: Sendable, Equatable {
    /// A key that has changed.
    public struct Change: Sendable, Equatable {
        /// The key.
        public let key: ByteBuffer
        /// Its values and its context. A deleted key has no values.
        public let read: ReadResult
    }

    /// The changes; empty if the wait has ended without one.
    public let changes: [Change]
    /// The cursor for the next page. Keep it only after all changes of this page have been handled.
    public let cursor: ChangeCursor
    /// Whether the next page should be requested at once, because the feed has not caught up.
    public let hasMore: Bool
    /// The cluster's time by which values count as expired, in milliseconds since 1970.
    package let time: UInt64

    /// Creates the page from a node's answer. Keys and values are copied out of the receive buffer.
    package init(_ listed: ListedChanges) {
        changes = listed.changes.map {
            Change(key: $0.key.detached, read: ReadResult($0.object, key: $0.key, wall: listed.time))
        }
        (cursor, hasMore, time) = (listed.cursor, listed.hasMore, listed.time)
    }
}

/// Why a feed, or a page of one, has failed.
public enum FeedFailure: Error, Equatable, Sendable {
    /// The feed cannot be complete from its cursor on, for this reason. List the keys again, with `beginsFeed`.
    case resync(String)
    /// The request has failed. The cursor is still valid.
    case failed(ClientFailure)
}

extension FeedFailure: CustomStringConvertible {
    /// A message for users: what happened, and why.
    public var description: String {
        switch self {
        case .resync(let reason): "the feed cannot continue without a gap, because \(reason); list the keys again"
        case .failed(let failure): failure.description
        }
    }
}
