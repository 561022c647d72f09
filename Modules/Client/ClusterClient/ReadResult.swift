import Causality
import Coordinator
import StateMachines

/// The result of a read.
public struct ReadResult: Sendable, Equatable {
    /// The values that no known write has replaced, the newest first; empty if the key is absent, deleted or expired.
    /// Several values are siblings: they were written concurrently, and the application merges them.
    public let values: [StoredValue]
    /// The writes that this read has seen, to pass on as text and to give back with a write. Empty if the key was never
    /// written, but not if it was deleted.
    public let context: ContextToken
    private let isLastWriteLive: Bool

    /// The value of the last write by the writers' clocks, for applications that want a single value. It is `nil` if
    /// that write was a delete or has expired, even if ``values`` still has an earlier value.
    public var latest: StoredValue? { isLastWriteLive ? values[0] : nil }

    /// The context for a write that replaces exactly the values that were read, and nothing that was written since.
    public var seen: WriteContext { .seen(context.context) }

    /// Creates the result from what a coordinator found for a key, as of `wall` milliseconds since 1970.
    ///
    /// Values are copied, because a slice would keep a whole receive buffer in memory for as long as the value exists.
    ///
    /// - Parameter isFromStore: Whether the object was read in this process, so that its memory is only its own record.
    ///   Then a single value is not copied.
    package init(_ object: Object, key: ByteBuffer, wall time: @autoclosure () -> UInt64, isFromStore: Bool = false) {
        context = ContextToken(ContextAbridgement.messages.context(of: object), key: key)
        // Most keys have one sibling, which does not expire: that needs neither a clock nor an order.
        if object.siblings.count == 1, case let sibling = object.siblings[0], sibling.expiry == 0,
            let value = StoredValue(sibling, copiesBytes: !isFromStore)
        {
            (values, isLastWriteLive) = ([value], true)
            return
        }
        let wall = time()
        values = object.liveSiblings(at: wall).compactMap { StoredValue($0, copiesBytes: true) }.sorted { left, right in
            (left.written, left.dot) > (right.written, right.dot)
        }
        isLastWriteLive = object.latest(at: wall) != nil
    }
}

/// One value of a key.
public struct StoredValue: Sendable, Equatable {
    /// The value.
    public let bytes: ByteBuffer
    /// The media type that it was written with; empty if there was none.
    public let contentType: String
    /// When it was written, by the clock of its coordinator.
    public let written: HybridTimestamp
    /// When it expires, in milliseconds since 1970; `nil` for never.
    public let expiry: UInt64?
    /// The name of the write.
    public let dot: Dot

    /// The value as text; `nil` if its bytes are not valid UTF-8.
    public var text: String? { String(validating: bytes.readableBytesView, as: UTF8.self) }

    @inline(__always)
    init?(_ sibling: Sibling, copiesBytes: Bool) {
        guard case .value(let value, let contentType) = sibling.content else { return nil }
        bytes = copiesBytes ? ByteBuffer(buffer: value) : value
        self.contentType = contentType
        written = sibling.timestamp
        expiry = sibling.expiry == 0 ? nil : sibling.expiry
        dot = sibling.dot
    }
}

/// The result of a write.
public struct WriteResult: Sendable, Equatable {
    /// The name of the write.
    public let dot: Dot
    /// What the writer has seen by now: the context that it gave, and its own write. A next write with this context
    /// replaces this one, but no sibling that the writer has not seen.
    public let context: ContextToken

    /// The context for a write that replaces this one.
    public var seen: WriteContext { .seen(context.context) }

    /// Creates the result of a write that was given this dot.
    package init(_ dot: Dot, of request: PutRequest) {
        self.init(dot, of: request.key, seeing: request.seeing)
    }

    package init(_ dot: Dot, of key: ByteBuffer, seeing: WriteContext) {
        self.dot = dot
        context = ContextToken(ContextAbridgement.messages.context(following: dot, seeing: seeing), key: key)
    }
}
