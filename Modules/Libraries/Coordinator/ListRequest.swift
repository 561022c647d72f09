import StateMachines

/// A request for one page of keys.
///
/// Keys are listed in the order of their tokens, so a prefix filters the listing, but does not shorten it.
public struct ListRequest: Hashable, Sendable {
    /// The maximum of ``limit``, and its default.
    public static let keyLimit = 1000

    /// The bytes with which the keys begin, at most 4096; empty for all keys.
    public var prefix: ByteBuffer
    /// The ``KeyPage/next`` of the previous page, or 0 for the first page. Any node of the cluster accepts it, at any
    /// later time, because it is the first token of the page.
    public var cursor: UInt64
    /// The number of keys after which the page ends, 1 to ``keyLimit``. Keys with the same token are in one page, even
    /// if that exceeds the limit.
    public var limit: Int
    /// R and PR for each partition, and the timeout. A strict listing does not look for copies at fallbacks.
    public var options: RequestOptions
    /// The number of low bits that the client's cursors lack. If it can, the page ends where they are 0, even if that
    /// exceeds the limit. It is not sent over RPC.
    package var cursorShift = 0
    /// Whether a key is listed only if its last write is a value that has not expired. It is not sent over RPC.
    package var isOfLastWrites = false

    /// Creates a request, by default for the first page of all keys.
    public init(
        prefix: ByteBuffer = ByteBuffer(), cursor: UInt64 = 0, limit: Int = ListRequest.keyLimit,
        options: RequestOptions = RequestOptions()
    ) {
        self.prefix = prefix
        self.cursor = cursor
        self.limit = limit
        self.options = options
    }

    /// The reason why no node accepts the request, or `nil` if it is valid.
    public var flaw: RequestFailure? {
        guard prefix.readableBytes <= RequestLimits.keyBytes else {
            return .invalid("a prefix must have at most \(RequestLimits.keyBytes) bytes")
        }
        return (1...Self.keyLimit).contains(limit) ? nil : .invalid("the limit of a page must be 1 to \(Self.keyLimit)")
    }
}

/// The keys of a range of tokens that have a value.
///
/// A page knows every write that a read of its key with the same R would know. It also knows the writes that only
/// fallbacks have, unless all nodes that acknowledged them are ``missing``.
public struct KeyPage: Hashable, Sendable {
    /// The maximum number of members in ``missing``.
    public static let missingLimit = 64

    /// The keys in the order of their tokens. There may be few or none, although further pages have some.
    public var keys: [ByteBuffer]
    /// The cursor of the next page, which is never 0; `nil` if this page is the last.
    public var next: UInt64?
    /// The members that did not contribute all of their copies. Enough others did.
    public var missing: [MissingMember]

    /// Creates a page.
    public init(keys: [ByteBuffer] = [], next: UInt64? = nil, missing: [MissingMember] = []) {
        self.keys = keys
        self.next = next
        self.missing = missing
    }
}

/// The response to a ``ListRequest``: exactly one, by its deadline.
package typealias ListResponse = Result<KeyPage, RequestFailure>
