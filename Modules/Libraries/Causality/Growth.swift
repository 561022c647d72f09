/// What a write does to the space that a key needs for good. A disk that fills up refuses the greatest first.
package enum Growth: Comparable, Sendable {
    /// The key is deleted, or its values are smaller or expire earlier.
    case shrinks
    case stays
    case grows

    /// Compares what clients see of two states of a key.
    package init(from before: Object, to after: Object) {
        let (old, new): (Footprint, Footprint) = (Footprint(before.siblings), Footprint(after.siblings))
        if new.byteCount > old.byteCount {
            self = .grows
        } else if new.byteCount == 0 {
            self = after.context == before.context ? .stays : .shrinks
        } else {
            self = new.byteCount < old.byteCount || new.end < old.end ? .shrinks : .stays
        }
    }

    /// Compares a key with what it is once a value has replaced all of its siblings. Its expiry does not count.
    package init(from before: Object, to content: Sibling.Content) {
        let (old, new): (Int, Int) = (Footprint(before.siblings).byteCount, Footprint.byteCount(of: content))
        self = new > old ? .grows : new < old || new == 0 ? .shrinks : .stays
    }

    private struct Footprint {
        var byteCount: Int = 0
        /// The time at which the last value expires.
        var end: UInt64 = 0

        init(_ siblings: [Sibling]) {
            for sibling in siblings where sibling.content != .tombstone {
                byteCount += Self.byteCount(of: sibling.content)
                end = max(end, sibling.expiry == 0 ? .max : sibling.expiry)
            }
        }

        /// An empty value counts too, because its record is never reaped.
        static func byteCount(of content: Sibling.Content) -> Int { content == .tombstone ? 0 : 1 + content.byteCount }
    }
}
