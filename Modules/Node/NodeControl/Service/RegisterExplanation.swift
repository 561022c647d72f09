import Causality

/// The state of atomic operations in one copy of a key: a part of a ``KeyExplanation``.
package struct RegisterExplanation: Hashable, Sendable, Codable {
    /// The highest ballot that the copy has seen: generation, round, the start of the proposer's boot ID, and attempt.
    package var promise: String
    /// The ballot of the highest vote, and its step after a plus sign; `nil` if there is only a promise.
    package var vote: String?
    /// Whether the vote is in the ballot of the promise, so that it counts as this member's.
    package var hasVoted: Bool
    /// The versions that the vote hides. They are back if it loses.
    package var hidden: [KeyExplanation.Version]

    /// Describes the register of a copy at a time in milliseconds since 1970, or returns `nil` if it has none.
    init?(of copy: Object, at time: UInt64) {
        guard copy.hasRegister else { return nil }
        let position = copy.vote.position
        promise = copy.promise.text
        vote = position.ballot == .zero ? nil : "\(position.ballot.text)+\(position.step)"
        hasVoted = copy.hasVoted
        let visible = Set(copy.siblings.map(\.dot))
        hidden = copy.plain.siblings.filter { !visible.contains($0.dot) }.map { KeyExplanation.Version($0, at: time) }
    }
}

extension Ballot {
    fileprivate var text: String { "\(generation.number).\(round).\(String(bootID >> 32, radix: 16)).\(attempt)" }
}
