import Causality
import StateMachines

/// A client's read that has returned more than one value, for metrics.
package enum SiblingRead: Hashable, Sendable {
    /// All values differ.
    case distinct
    /// Two values have the same bytes, as they do after a write was applied twice.
    case duplicated

    /// Classifies what a read has found, or returns `nil` unless it has several values at `time`, in milliseconds since
    /// 1970. O(1) for a single sibling, and otherwise O(bytes).
    package init?(of object: Object, at time: @autoclosure () -> UInt64) {
        guard object.siblings.count > 1 else { return nil }
        let values = object.liveSiblings(at: time()).compactMap { sibling -> ByteBuffer? in
            if case .value(let bytes, _) = sibling.content { bytes } else { nil }
        }
        guard values.count > 1 else { return nil }
        // Values of different lengths need not be hashed.
        let groups = Dictionary(grouping: values, by: \.readableBytes).values
        self = groups.contains { $0.count > 1 && Set($0).count < $0.count } ? .duplicated : .distinct
    }
}
