/// What a thread has done in one go: it takes all that waits for it, and handles that as one batch.
package enum Turn: Sendable {
    case eventLoop(PeerAnswers)
    /// The thread that writes has prepared a batch.
    case store
    /// That thread has committed a batch of this size.
    case disk(byteCount: Int)
}

/// The answers of other nodes for which clients have waited.
package struct PeerAnswers: Sendable {
    private var all: Int = 0
    private var congested: Int = 0

    package init() {}

    /// Whether the clients of this node mostly wait for nodes with too much work, as with a hot key. A single slow
    /// member has a smaller part, and must not slow the requests for all others.
    var areCongested: Bool { congested * 4 > all * 3 }

    package mutating func count(isCongested: Bool) {
        (all, congested) = (all + 1, congested + (isCongested ? 1 : 0))
    }

    mutating func add(_ other: PeerAnswers) {
        (all, congested) = (all + other.all, congested + other.congested)
    }
}
