import StateMachines

/// Shrinking removes the bytes of an expired value, and keeps its dot and timestamp.
///
/// A shrunken value is a value without bytes that expired in the first millisecond of 1970. So every release can read
/// it, it has expired by every clock, and the dots, the context and the hash of its object do not change.
extension Sibling {
    private static let shrunkenExpiry: UInt64 = 1

    /// Whether the bytes of this value were removed because it had expired.
    public var isShrunken: Bool {
        expiry == Self.shrunkenExpiry && content.byteCount == 0
    }

    /// The same write without the bytes of its value.
    var shrunk: Sibling {
        Sibling(
            dot: dot, timestamp: timestamp, expiry: Self.shrunkenExpiry, content: .value(ByteBuffer(), contentType: ""))
    }
}

extension Object {
    /// Returns the object without the bytes of its values, or `nil` if one of them has not expired at this wall-clock
    /// time in milliseconds since 1970, or if there are no bytes to remove.
    public func shrunk(at wall: UInt64) -> Object? {
        guard isDeleted(at: wall), siblings.contains(where: { $0.content.byteCount > 0 }) else { return nil }
        // A value that a vote hides may not have expired.
        return mappingSiblings { $0.hasEnded(at: wall) && !$0.isShrunken ? $0.shrunk : $0 }
    }

    /// The object with empty values. It still shows which writes are known, and which values have not expired, but it
    /// must never be stored.
    package var withoutBytes: Object {
        mappingSiblings { sibling in
            guard sibling.content != .tombstone else { return sibling }
            let empty = Sibling.Content.value(ByteBuffer(), contentType: "")
            return Sibling(dot: sibling.dot, timestamp: sibling.timestamp, expiry: sibling.expiry, content: empty)
        }
    }

    /// Returns whether `other` has the bytes of a value that has shrunk here, but has not expired at this wall-clock
    /// time in milliseconds since 1970. In this case, the value shrank because of a wrong clock.
    public func lacksBytes(of other: Object, at wall: UInt64) -> Bool {
        siblings.contains { sibling in
            sibling.isShrunken && other.siblings.contains { $0.dot == sibling.dot && $0.isLive(at: wall) }
        }
    }

    /// Copies the bytes that `other` has of values that have shrunk here. Returns whether there were any. O(n + m).
    mutating func restoreBytes(from other: Object) -> Bool {
        // Without this check, the loop would copy the array even if nothing has shrunk.
        guard siblings.contains(where: \.isShrunken) else { return false }
        var isChanged = false
        var place = other.siblings.startIndex
        for index in siblings.indices where siblings[index].isShrunken {
            while place < other.siblings.endIndex, other.siblings[place].dot < siblings[index].dot {
                place += 1
            }
            guard place < other.siblings.endIndex else { break }
            if other.siblings[place].dot == siblings[index].dot, !other.siblings[place].isShrunken {
                siblings[index] = other.siblings[place]
                isChanged = true
            }
        }
        return isChanged
    }
}
