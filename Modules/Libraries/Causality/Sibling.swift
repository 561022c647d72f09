import StateMachines

/// One write of a key that no known write has replaced.
public struct Sibling: Equatable, Sendable {
    /// The content of a write.
    public enum Content: Equatable, Sendable {
        /// A value and its media type, at most ``CausalityLimits/contentTypeBytes`` of UTF-8, which is empty if
        /// none was given.
        case value(ByteBuffer, contentType: String)
        /// A delete.
        case tombstone
    }

    /// The identifier of the write. Two siblings with the same dot are the same.
    public let dot: Dot
    /// The time of the write by its coordinator's clock.
    public let timestamp: HybridTimestamp
    /// The time at which the value expires, in wall-clock milliseconds since 1970; 0 for never, and always
    /// for a tombstone.
    public let expiry: UInt64
    /// The value or the tombstone.
    public let content: Content

    /// Creates a sibling. `expiry` is ignored for a tombstone.
    public init(dot: Dot, timestamp: HybridTimestamp, expiry: UInt64 = 0, content: Content) {
        self.dot = dot
        self.timestamp = timestamp
        if case .tombstone = content {
            self.expiry = 0
        } else {
            self.expiry = expiry
        }
        self.content = content
    }

    /// Returns whether there is a value to read at a wall-clock time in milliseconds since 1970: it is neither a
    /// tombstone nor expired. A value is expired from the millisecond of its expiry on.
    public func isLive(at wall: UInt64) -> Bool {
        if case .tombstone = content {
            return false
        }
        return !hasEnded(at: wall)
    }

    func hasEnded(at wall: UInt64) -> Bool { expiry != 0 && expiry <= wall }
}
