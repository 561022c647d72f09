import PlantedBugs
import StateMachines

/// The state of Paxos for one key, beside what plain writes have made of it. Only keys with atomic operations have one.
///
/// Each of the three parts is merged by itself. So transfers, hints and repairs move the state of Paxos without knowing
/// it. It is a class so that it takes one word in the objects that do not have one.
package final class Register: Equatable, Sendable {
    /// The object as plain writes have left it, without a register.
    let plain: Object
    let promise: Ballot
    let vote: Vote

    fileprivate init(plain: Object, promise: Ballot, vote: Vote) {
        self.plain = plain
        self.promise = promise
        self.vote = vote
    }

    package static func == (left: Register, right: Register) -> Bool {
        left.promise == right.promise && left.vote == right.vote && left.plain == right.plain
    }
}

extension Object {
    /// Creates a copy with a register. Its context and siblings are the merge of the plain part and the vote. So a vote
    /// only hides the siblings that it replaces, and they are back if it loses.
    init(plain: Object, promise: Ballot, vote: Vote) {
        var (plain, vote) = (plain, vote)
        if PlantedBug.voteReplacesAtOnce.isPlanted { plain = Self.fold(vote, into: plain) }
        if !vote.write.siblings.isEmpty, plain.hasReplaced(vote.write.siblings[0].dot), let last = vote.sibling {
            // A plain write has replaced it for good, so its bytes can go.
            vote.write.siblings = [Sibling(dot: last.dot, timestamp: last.timestamp, content: .tombstone)]
        }
        self = plain
        merge(vote.write)
        if siblings.count > 1, let last = vote.sibling { letWinTies(last) }
        register = Register(plain: plain, promise: promise, vote: vote)
    }

    /// Creates a copy that has only a promise.
    package init(promising ballot: Ballot) {
        self.init(plain: Object(), promise: ballot, vote: Vote())
    }

    /// Whether an atomic operation has touched the key.
    package var hasRegister: Bool { if case .some = register { true } else { false } }

    /// Whether the copy has a vote with a write. A chosen write is in every later vote, so if the merged copies of a
    /// quorum have none, none is chosen. Promises and failed conditions therefore cost a key no availability.
    package var hasAtomicWrite: Bool { register?.vote.write.siblings.isEmpty == false }

    /// The highest ballot that this copy has seen.
    package var promise: Ballot { register?.promise ?? .zero }

    /// The highest vote that this copy has seen.
    package var vote: Vote { register?.vote ?? Vote() }

    /// Whether a replica with this copy has voted for its ``vote``, however that got there.
    package var hasVoted: Bool { register.map { $0.promise == $0.vote.position.ballot } ?? true }

    /// The object as plain writes have left it.
    package var plain: Object { register?.plain ?? self }

    /// The object as clients see it, without a register.
    package var visible: Object { register == nil ? self : Object(context: context, siblings: siblings) }

    /// Returns whether clients see the same writes in both copies, whatever their registers have.
    package func looksLike(_ other: Object) -> Bool {
        siblings.count == other.siblings.count && context == other.context
            && siblings.indices.allSatisfy {
                siblings[$0].dot == other.siblings[$0].dot && siblings[$0].expiry == other.siblings[$0].expiry
            }
    }

    /// Whether the vote hides a value, which another vote could uncover.
    package var hidesValue: Bool {
        register.map { register in
            register.plain.siblings.contains { $0.content != .tombstone && register.vote.write.hasReplaced($0.dot) }
        } ?? false
    }

    /// Replaces the vote by a higher one, in the ballot that this copy has promised.
    package mutating func cast(_ next: Vote) {
        precondition(next.position.ballot == promise && vote.position < next.position, "a vote \(next) on \(self)")
        self = Object(plain: plain, promise: promise, vote: next)
    }

    /// The copy without a promise above its vote, as a planted bug sends it.
    package var withoutPromise: Object {
        vote.position.ballot == .zero ? plain : Object(plain: plain, promise: vote.position.ballot, vote: vote)
    }

    /// Removes what the vote hides. Only for a vote that is chosen.
    package mutating func fold() {
        guard let register else { return }
        self = Object(
            plain: Self.fold(register.vote, into: register.plain), promise: register.promise, vote: register.vote)
    }

    /// Changes the part of plain writes, which is all of an object without a register.
    mutating func changePlain(_ change: (inout Object) -> Void) {
        guard let register else { return change(&self) }
        var plain = register.plain
        change(&plain)
        self = Object(plain: plain, promise: register.promise, vote: register.vote)
    }

    /// Returns the copy with other bodies for the same writes, hidden ones included.
    func mappingSiblings(_ transform: (Sibling) -> Sibling) -> Object {
        guard let register else { return Object(context: context, siblings: siblings.map(transform)) }
        var vote = register.vote
        vote.write = vote.write.mappingSiblings(transform)
        return Object(plain: register.plain.mappingSiblings(transform), promise: register.promise, vote: vote)
    }

    // MARK: - Two copies, of which at least one has a register

    func coversRegister(of other: Object) -> Bool {
        other.promise <= promise && other.vote.position <= vote.position && plain.covers(other.plain)
    }

    func hasSameRegister(as other: Object) -> Bool {
        promise == other.promise && vote.position == other.vote.position && plain.isSameState(as: other.plain)
    }

    mutating func mergeRegister(of other: Object) -> Bool {
        guard register !== other.register else { return false }
        var plain = plain
        let isOtherLater = vote.position < other.vote.position
        var (later, earlier) = isOtherLater ? (other.vote, vote) : (vote, other.vote)
        let hasPlainChanged = plain.merge(other.plain)
        let hasRestoredBytes = later.write.restoreBytes(from: earlier.write)
        guard hasPlainChanged || hasRestoredBytes || isOtherLater || promise < other.promise else { return false }
        self = Object(plain: plain, promise: max(promise, other.promise), vote: later)
        return true
    }

    // MARK: -

    /// Returns the plain part with the vote's context, apart from the dot of the vote's own sibling.
    private static func fold(_ vote: Vote, into plain: Object) -> Object {
        guard let last = vote.sibling else { return plain }
        var folded = plain
        folded.merge(Object(context: vote.write.context.ending(before: last.dot), siblings: []))
        return folded
    }

    /// An atomic write has the timestamp of the value that it was computed from, and so belongs after all writes of
    /// that time. Clients do not know which sibling it is, so those writes are shown as a little earlier.
    private mutating func letWinTies(_ winner: Sibling) {
        guard winner.timestamp != .zero, siblings.contains(where: { $0.dot == winner.dot }) else { return }
        let earlier = HybridTimestamp(rawValue: winner.timestamp.rawValue - 1)
        siblings = siblings.map { sibling in
            sibling.timestamp != winner.timestamp || sibling.dot == winner.dot
                ? sibling
                : Sibling(dot: sibling.dot, timestamp: earlier, expiry: sibling.expiry, content: sibling.content)
        }
    }
}
