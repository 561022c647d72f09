/// A set of events, one bit each.
package typealias EventSet = UInt64

/// The expected meaning of a run, without dots or vectors: a write is an event that replaces the events its writer had
/// seen, and a copy is the set of the events that have reached it.
package struct CausalHistory: Equatable, Sendable {
    /// The maximum number of events.
    package static let capacity = 64

    /// For each event, the events that it replaces.
    package private(set) var replaced: [EventSet] = []

    /// Creates an empty history.
    package init() {}

    /// The number of events.
    package var count: Int { replaced.count }

    /// Appends an event that replaces others, and returns the set that contains only the new one.
    package mutating func append(replacing events: EventSet) -> EventSet {
        replaced.append(events)
        return 1 << (replaced.count - 1)
    }

    /// Returns all events that are replaced by an event in `known`.
    package func dead(_ known: EventSet) -> EventSet {
        var dead: EventSet = 0
        var rest = known
        while rest != 0 {
            dead |= replaced[rest.trailingZeroBitCount]
            rest &= rest - 1
        }
        return dead
    }

    /// Returns the events that a read of a copy shows.
    package func live(_ known: EventSet) -> EventSet { known & ~dead(known) }

    /// Returns what a client has seen after it has read a copy, including events that were already replaced.
    package func seen(_ known: EventSet) -> EventSet { known | dead(known) }
}
