import Coordinator
import StateMachines

/// A request for the keys that have changed since a cursor.
public struct ChangesRequest: Hashable, Sendable {
    /// The longest ``wait``.
    public static let waitLimit: Duration = .seconds(600)

    /// The bytes with which the keys begin; empty for all keys.
    public var prefix: ByteBuffer
    /// The cursor of an earlier page or of a listing, or `nil` to begin now.
    public var cursor: ChangeCursor?
    /// How long the node waits for a change if there is none yet.
    public var wait: Duration
    /// The most changes in the page, 1 to 1,000.
    public var limit: Int
    /// Whether the prefix is the only key.
    package var isExact: Bool = false
    /// Whether the client asks again at once. The node then answers in time to keep the client's cursor fresh.
    package var isRepeated: Bool = false
    /// Whether the feed copies the cluster, and so needs the local writes of each site. It is not sent over RPC.
    package var readsAllSites: Bool = false

    /// Creates a request, by default for nothing but a cursor that begins now.
    public init(
        prefix: ByteBuffer = ByteBuffer(), cursor: ChangeCursor? = nil, wait: Duration = .zero, limit: Int = 1000
    ) {
        (self.prefix, self.cursor, self.wait, self.limit) = (prefix, cursor, wait, limit)
    }

    /// The reason why no node accepts the request, or `nil` if it is valid.
    package var flaw: RequestFailure? {
        guard (.zero...Self.waitLimit).contains(wait) else { return .invalid("a wait must be from 0s to 10m") }
        guard cursor?.scope?.covers(self) ?? true else {
            return .invalid("the cursor is that of another prefix or key: give that one, or list the keys again")
        }
        return ListRequest(prefix: prefix, limit: limit).flaw
    }
}

/// The answer to a ``ChangesRequest``.
package struct ListedChanges: Equatable, Sendable {
    package var changes: [KeyState] = []
    package var cursor: ChangeCursor
    /// Whether members have further changes, or have not looked at all of their logs yet.
    package var hasMore: Bool = false
    /// The cluster's time by which values count as expired, in milliseconds since 1970.
    package var time: UInt64 = 0
    /// The number of members that did not answer the last round. It is not sent over RPC.
    package var silentMembers: Int = 0
    /// What the round has done without, if the request ``ChangesRequest/readsAllSites``.
    package var reach: FeedReach = FeedReach()

    package init(cursor: ChangeCursor) {
        self.cursor = cursor
    }
}

/// What the members that have answered a round of a feed are enough for.
package struct FeedReach: Equatable, Sendable {
    /// Whether they are known to be a majority of the replicas of each partition.
    package var hasMajorities: Bool = false
    /// The sites whose local writes they may lack.
    package var lackedSites: [String] = []

    package init() {}
}
