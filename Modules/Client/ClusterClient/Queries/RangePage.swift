import Coordinator
import KeyQueries
import StateMachines

/// One page of a listing in the order of the keys. It may be short or empty: only the lack of ``next`` ends a listing.
public struct RangePage: Sendable, Equatable {
    /// A key that has a value.
    public struct Entry: Sendable, Equatable {
        /// The key.
        public let key: ByteBuffer
        /// Its values and its context, or `nil` if the request has not asked for values.
        public let read: ReadResult?
    }

    /// The keys, in the order that the request has asked for.
    public let entries: [Entry]
    /// The request's `after` for the next page, or `nil` if this is the last.
    public let next: RangeCursor?
    /// The cursor of a feed that continues the listing without a gap, if the request has `beginsFeed`. It is the same
    /// on all pages.
    public let changes: ChangeCursor?
    /// The members that did not contribute all of their copies. A write that only they have is not listed.
    public let missing: [MissingMember]

    /// Creates the page from a node's answer. Keys and values are copied out of the receive buffer.
    package init(_ listed: ListedRange, for request: RangeRequest) {
        entries = listed.entries.map { state in
            Entry(
                key: state.key.detached,
                read: request.includesValues ? ReadResult(state.object, key: state.key, wall: listed.time) : nil)
        }
        (next, changes, missing) = (listed.next, listed.changes, listed.missing)
    }
}
