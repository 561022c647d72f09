extension Object {
    /// Returns whether there is no value to read at a wall-clock time in milliseconds since 1970.
    ///
    /// An object whose siblings are all tombstones or expired is itself a tombstone. Expiry depends only on the object
    /// and the time, and changes neither the context nor the hash.
    public func isDeleted(at wall: UInt64) -> Bool {
        !siblings.contains { $0.isLive(at: wall) }
    }

    /// Returns whether the key has values, and all of them have expired at a time in milliseconds since 1970.
    package func hasOnlyExpiredValues(at wall: UInt64) -> Bool {
        isDeleted(at: wall) && siblings.contains { $0.content != .tombstone }
    }

    /// Returns the values to read at a wall-clock time in milliseconds since 1970, sorted by dot. A tombstone does not
    /// hide values that were written concurrently with it.
    public func liveSiblings(at wall: UInt64) -> [Sibling] {
        siblings.allSatisfy { $0.isLive(at: wall) } ? siblings : siblings.filter { $0.isLive(at: wall) }
    }

    /// Returns the object as of a wall-clock time in milliseconds since 1970, for a reader whose clock may differ.
    /// Expired values become tombstones of the same writes, so that the context and the result of ``latest(at:)``
    /// stay the same.
    public func ended(at time: @autoclosure () -> UInt64) -> Object {
        guard siblings.contains(where: { $0.expiry != 0 }) else { return self }
        let wall = time()
        return Object(
            context: context,
            siblings: siblings.map { sibling in
                sibling.hasEnded(at: wall)
                    ? Sibling(dot: sibling.dot, timestamp: sibling.timestamp, content: .tombstone) : sibling
            })
    }

    /// Returns the value of the last write, for clients that want a single value, or `nil` if that write is a tombstone
    /// or has expired at a wall-clock time in milliseconds since 1970.
    ///
    /// The last write is the one with the greatest timestamp, and among equal ones the one with the greatest dot.
    /// Unlike in ``liveSiblings(at:)``, a later delete hides an earlier value, and so does a later value that has
    /// expired since: a value that was overwritten does not reappear when its successor expires.
    public func latest(at wall: UInt64) -> Sibling? { indexOfLatest(at: wall).map { siblings[$0] } }

    /// Returns the place of that value among the siblings.
    package func indexOfLatest(at wall: UInt64) -> Int? {
        guard var last = siblings.indices.first else { return nil }
        for index in siblings.indices.dropFirst() where siblings[last].timestamp <= siblings[index].timestamp {
            last = index
        }
        return siblings[last].isLive(at: wall) ? last : nil
    }
}
