extension Object {
    /// The highest round for which the counters suffice.
    package static let roundLimit: UInt64 = Dot.counterLimit >> roundShift - 1
    /// A round has more counters than an object can have siblings.
    private static let roundShift: UInt64 = 20

    /// Returns what clients see of this object, as the writes of one actor in some round. A merge of the result
    /// replaces all that the actor has issued in earlier rounds, and changes nothing after a later one.
    ///
    /// The siblings keep their order, their times and their tombstones, so ``latest(at:)`` finds the same value. An
    /// object without siblings gives a tombstone of the earliest time, which hides no concurrent write.
    package func reissued(by actor: ActorID, inRound round: UInt64) -> Object {
        precondition(round <= Self.roundLimit, "the round \(round) has no counters")
        func dot(_ place: Int) -> Dot { Dot(actor: actor, counter: round << Self.roundShift + UInt64(place + 1)) }
        var issued: [Sibling] = siblings.enumerated().map { place, old in
            Sibling(dot: dot(place), timestamp: old.timestamp, expiry: old.expiry, content: old.content)
        }
        if issued.isEmpty { issued = [Sibling(dot: dot(0), timestamp: .zero, content: .tombstone)] }
        return Object(context: CausalContext(VersionVector([dot(issued.count - 1)])), siblings: issued)
    }
}
