import Causality
import Coordinator
import StateMachines

/// A request for one page of keys in the order of their bytes.
public struct RangeRequest: Hashable, Sendable {
    /// The bytes with which the keys begin; empty for all keys.
    public var prefix: ByteBuffer
    /// The lowest key, if any. This is so in both directions.
    public var start: ByteBuffer?
    /// The key before which the range ends, if any. This is so in both directions.
    public var end: ByteBuffer?
    /// Whether the highest key comes first.
    public var isReversed: Bool
    /// Whether the page has the values of its keys.
    public var includesValues: Bool
    /// Whether the pages have the cursor of a feed that continues the listing. Like a feed, this delays reaping,
    /// and reads from a majority at least.
    public var beginsFeed: Bool
    /// The most keys in the page, 1 to 1,000.
    public var limit: Int
    /// The cursor that the previous page has returned, or `nil` for the first page.
    public var after: RangeCursor?
    /// R and PR for each partition, and the timeout. A strict listing does not look for copies at fallbacks.
    public var options: RequestOptions
    /// Whether a key is listed only if its last write is a value that has not expired. It is not sent over RPC.
    package var isOfLastWrites: Bool = false
    /// Whether deleted and expired keys are listed too, until they are reaped. It is not sent over RPC.
    package var includesDeleted: Bool = false

    /// Creates a request, by default for the first page of all keys, without their values.
    public init(
        prefix: ByteBuffer = ByteBuffer(), start: ByteBuffer? = nil, end: ByteBuffer? = nil, isReversed: Bool = false,
        includesValues: Bool = false, beginsFeed: Bool = false, limit: Int = ListRequest.keyLimit,
        after: RangeCursor? = nil, options: RequestOptions = RequestOptions()
    ) {
        (self.prefix, self.start, self.end, self.isReversed) = (prefix, start, end, isReversed)
        (self.includesValues, self.beginsFeed) = (includesValues, beginsFeed)
        (self.limit, self.after, self.options) = (limit, after, options)
    }

    /// The keys that the page may have.
    package var range: KeyRange {
        var range: KeyRange = KeyRange(prefix: prefix)
        if let start { range = range.from(start) }
        if let end { range = range.before(end) }
        return after?.key.map { range.after($0, isReversed: isReversed) } ?? range
    }

    /// The reason why no node accepts the request, or `nil` if it is valid.
    package var flaw: RequestFailure? {
        guard max(start?.readableBytes ?? 0, end?.readableBytes ?? 0) <= RequestLimits.keyBytes else {
            return .invalid("the start and the end of a range must have at most \(RequestLimits.keyBytes) bytes")
        }
        if let start, let end, end.precedes(start) {
            return .invalid("the end of a range must not come before its start, not even in a reversed listing")
        }
        guard after?.key?.begins(with: prefix) ?? true else {
            return .invalid("the cursor is that of a listing with another prefix")
        }
        return ListRequest(prefix: prefix, limit: limit).flaw
    }
}

/// The place at which a listing in the order of the keys continues. Any node of the cluster accepts it, at any time.
public struct RangeCursor: Hashable, Sendable {
    /// The last key that earlier pages have covered, or `nil` before the first page.
    package var key: ByteBuffer?
    /// The cursor of the feed, which was taken before the first page.
    package var changes: ChangeCursor?

    package init(key: ByteBuffer?, changes: ChangeCursor?) {
        (self.key, self.changes) = (key, changes)
    }

    /// Reads the text of a cursor, or returns `nil` if it is not one.
    public init?(text: String) {
        guard let cursor = CursorText.decode(text, as: .range, Self.init(decoding:)) else { return nil }
        self = cursor
    }

    /// The cursor in letters, digits, `-` and `_`.
    public var text: String { CursorText.encode(as: .range, encode) }
}

/// A key and its state.
package struct KeyState: Equatable, Sendable {
    package var key: ByteBuffer
    package var object: Object

    package init(key: ByteBuffer, object: Object) {
        (self.key, self.object) = (key, object)
    }

    /// The size of the key and the encoded object in bytes, at most.
    package var byteCount: Int { key.readableBytes + object.encodedByteLimit }
}

/// The answer to a ``RangeRequest``.
package struct ListedRange: Equatable, Sendable {
    /// The keys that have a value. Their objects are empty unless values were asked for.
    package var entries: [KeyState] = []
    package var next: RangeCursor?
    package var changes: ChangeCursor?
    /// The members that did not contribute all of their copies.
    package var missing: [MissingMember] = []
    /// The cluster's time by which values count as expired, in milliseconds since 1970.
    package var time: UInt64

    package init(time: UInt64) {
        self.time = time
    }
}
