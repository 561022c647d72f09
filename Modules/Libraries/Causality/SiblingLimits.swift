import StateMachines

/// The limits on what clients may store under one key. They are checked only before a client's write.
///
/// A write that makes the object no larger always passes, so that an object beyond a limit can be repaired by reading
/// it and writing back a single value (riak_kv#1648: 101 siblings of one object took 1.3 GB).
public struct SiblingLimits: Hashable, Sendable {
    /// The maximum number of siblings of an object.
    public var siblings: Int
    /// The maximum size of a value in bytes.
    public var valueBytes: Int
    /// The maximum size of all values and media types of an object together, in bytes.
    public var objectBytes: Int
    /// The maximum number of entries in an object's context.
    public var contextEntries: Int
    /// Whether the key is the head or a page of a group.
    package private(set) var isOfGroups: Bool = false

    /// The limits of heads and pages, whatever those of clients are.
    package static var ofGroups: SiblingLimits {
        var limits = SiblingLimits(valueBytes: ClosedKeys.valueByteLimit)
        limits.isOfGroups = true
        return limits
    }

    /// Creates limits. The defaults are 100 siblings, values of 1 MiB, objects of 8 MiB, and 4,096 context entries.
    public init(
        siblings: Int = 100, valueBytes: Int = 1 << 20, objectBytes: Int = 8 << 20, contextEntries: Int = 4_096
    ) {
        self.siblings = siblings
        self.valueBytes = valueBytes
        self.objectBytes = objectBytes
        self.contextEntries = contextEntries
    }

    /// The reason why a write was rejected.
    @frozen
    public enum Refusal: Error, Hashable, Sendable {
        /// The value exceeds the limit in bytes.
        case valueTooLarge(limit: Int)
        /// The media type exceeds the limit in bytes.
        case contentTypeTooLong(limit: Int)
        /// All values together would exceed the limit in bytes.
        case objectTooLarge(limit: Int)
        /// The object would have more siblings than the limit. The client has to read them and write with
        /// their context.
        case tooManySiblings(limit: Int)
        /// The client's context would make the object's context exceed the limit.
        case contextTooLarge(limit: Int)
    }

    /// Returns the reason why `object` rejects this write, or `nil` if it accepts it. O(n + m).
    public func refusal(
        of content: Sibling.Content, on object: Object, seeing seen: WriteContext
    ) -> Refusal? {
        if case .value(let bytes, let contentType) = content {
            guard bytes.readableBytes <= valueBytes else { return .valueTooLarge(limit: valueBytes) }
            guard contentType.utf8.count <= CausalityLimits.contentTypeBytes else {
                return .contentTypeTooLong(limit: CausalityLimits.contentTypeBytes)
            }
        }
        guard case .seen(let seen) = seen else { return nil }

        var kept = (count: 0, bytes: 0)
        var replaced = (count: 0, bytes: 0)
        for sibling in object.siblings {
            if seen.contains(sibling.dot) {
                replaced.count += 1
                replaced.bytes += sibling.content.byteCount
            } else {
                kept.count += 1
                kept.bytes += sibling.content.byteCount
            }
        }
        guard kept.count + 1 <= siblings || replaced.count >= 1 else { return .tooManySiblings(limit: siblings) }
        guard kept.bytes + content.byteCount <= objectBytes || content.byteCount <= replaced.bytes else {
            return .objectTooLarge(limit: objectBytes)
        }
        if !object.context.descends(from: seen) {
            var context = object.context
            context.merge(seen)
            guard context.entryCount <= contextEntries || context.entryCount <= object.context.entryCount else {
                return .contextTooLarge(limit: contextEntries)
            }
        }
        return nil
    }

    /// Makes room for a write by removing dead siblings from `object`, if it needs that. Returns the reason why the
    /// write is rejected nevertheless. The object must only be stored together with the write, which replaces them.
    ///
    /// - Parameters:
    ///   - wall: The time in milliseconds since 1970. Values that have expired by then do not count against the limits.
    ///   - certainTime: A time that has certainly passed. Only values that have expired by then are removed, so that a
    ///     wrong clock loses none. The others may take as much again as the limits.
    package func makeRoom(
        for content: Sibling.Content, in object: inout Object, seeing seen: WriteContext, at wall: UInt64,
        certainTime: UInt64
    ) -> Refusal? {
        guard refusal(of: content, on: object, seeing: seen) != nil else { return nil }
        // The last write stays: for some readers it hides the others, and this one may have an earlier timestamp.
        let last = object.siblings.max { ($0.timestamp, $0.dot) < ($1.timestamp, $1.dot) }?.dot
        object.changePlain { $0.siblings.removeAll { !$0.isLive(at: certainTime) && $0.dot != last } }
        let live = Object(context: object.context, siblings: object.liveSiblings(at: wall))
        if let refusal = refusal(of: content, on: live, seeing: seen) { return refusal }
        guard object.siblings.count / 2 < siblings else { return .tooManySiblings(limit: siblings) }
        let byteCount = object.siblings.reduce(content.byteCount) { $0 + $1.content.byteCount }
        return byteCount - objectBytes > objectBytes ? .objectTooLarge(limit: objectBytes) : nil
    }
}

extension Sibling.Content {
    /// The size of the value and its media type in bytes.
    public var byteCount: Int {
        switch self {
        case .value(let bytes, let contentType): bytes.readableBytes + contentType.utf8.count
        case .tombstone: 0
        }
    }
}
