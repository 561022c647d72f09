/// A proposal for the state of a key: the last atomic write, and the writes that it replaces if it is chosen.
package struct Vote: Equatable, Sendable {
    /// The place of a vote among those of its key. No two different votes have the same.
    package struct Position: Hashable, Comparable, Sendable {
        package let ballot: Ballot
        /// The number of votes that its proposer has got chosen in this ballot before.
        package let step: UInt64

        package init(_ ballot: Ballot, step: UInt64 = 0) {
            self.ballot = ballot
            self.step = step
        }

        package static func < (left: Self, right: Self) -> Bool {
            (left.ballot, left.step) < (right.ballot, right.step)
        }
    }

    /// The maximum length of a ``lineage``.
    static let lineageLimit = 4

    package var position: Position
    /// A context and at most one sibling, without a register.
    var write = Object()
    /// The last write of each recent proposer in the votes from which this one was computed, the oldest first.
    ///
    /// With it, a proposer that was interrupted finds out that its batch has taken effect. The context cannot tell,
    /// because it gets the dots of lost votes too, by way of plain writes.
    package internal(set) var lineage: [Dot] = []

    /// Creates the vote of a replica that has never voted.
    package init() {
        position = Position(.zero)
    }

    /// The last atomic write.
    package var sibling: Sibling? { write.siblings.first }

    /// Makes this the vote for an object that was computed from it, and has only the sibling of its last write.
    package mutating func advance(to object: Object) {
        guard object.register == nil, object.siblings.count == 1, let dot = object.siblings.first?.dot else {
            preconditionFailure("a vote for \(object)")
        }
        write = object
        lineage.removeAll { $0.actor.node == dot.actor.node }
        if lineage.count == Self.lineageLimit { lineage.removeFirst() }
        lineage.append(dot)
    }
}
