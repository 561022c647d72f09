import Causality
import Consensus
import Coordinator
import Hashing
import PlantedBugs
import StateMachines
import Storage

/// The short path of a get at a holder: it reads its own copy, and asks others only whether they have the same.
///
/// If enough have, a ``GetWork`` would have got that copy from each of them, and returned it. After anything else, a
/// `GetWork` takes over with the answers so far, and this only passes the outstanding ones on.
struct Confirmation {
    enum Event {
        case answered(PeerResponse)
        /// The index of the own store has the head that was read last.
        case matched
        case loaded(Result<Object?, StorageFailure>)
        /// The replica will not answer.
        case lost
    }

    enum Verdict {
        case waiting
        case confirmed
        /// A ``GetWork`` has to decide, and has to get the event unless that has counted.
        case doubt(hasCounted: Bool)
    }

    let read: Read
    let token: Token
    let plan: ReplicaPlan
    /// The holders that are needed, including this node and those that wait for its copy.
    private(set) var asked: PositionSet
    /// Those that have the own copy, which is then known.
    private(set) var agreeing: PositionSet = []
    private(set) var copy: Object?
    /// The hash of the copy. Until the store has answered, both are a guess, or `nil`.
    private(set) var hash: UInt64?
    /// Whether the other replicas have got their questions.
    private(set) var hasSent: Bool = false
    var hasHedged: Bool = false
    /// The read that has taken over.
    var successor: SlotID?
    private let own: Int
    private let count: Int

    init(
        of read: consuming Read, token: Token, under plan: consuming ReplicaPlan, asking asked: PositionSet, own: Int,
        guessing head: RecentHeads.Head?
    ) {
        self.read = read
        self.token = token
        self.plan = plan
        self.asked = asked
        self.own = own
        (count, copy, hash) = (asked.count, head?.copy, head?.hash)
    }

    /// The holders that a hedge would ask.
    var reserve: PositionSet { (plan.map.holders & plan.map.reachable) - asked }
    /// The other replicas that have not got their questions.
    var unsent: PositionSet { hasSent ? [] : asked - PositionSet(own) }

    mutating func load(as slot: SlotID, into effects: inout Effects<RequestEffect>) {
        let known: KnownCopy? = hash.map { KnownCopy(hash: $0, forgettings: plan.view.standing.forgettings) }
        effects.emit(
            .load(CallID(.confirmations, slot, position: own), token: token.value, key: read.request.key, unless: known)
        )
    }

    /// Asks other replicas whether they have the own copy.
    mutating func ask(_ positions: PositionSet, as slot: SlotID, into effects: inout Effects<RequestEffect>) {
        (asked, hasSent) = (asked | positions, true)
        for position in positions {
            let question: PeerRequest = .read(
                key: read.request.key, view: plan.placement, generation: plan.view.generation, knownHash: hash)
            effects.emit(
                .send(question, to: plan.node(at: position), call: CallID(.confirmations, slot, position: position)))
        }
    }

    /// Handles an event of the replica at a position. `forgettings` is the own store's count after its last read.
    mutating func handle(
        _ event: Event, of call: CallID, forgettings: UInt64, into effects: inout Effects<RequestEffect>
    ) -> Verdict {
        switch event {
        case .lost where agreeing.contains(call.position) || !(asked - unsent).contains(call.position):
            return .waiting
        case .loaded(.success(let object)):
            guard canCompare(object, forgettings: forgettings) else { return .doubt(hasCounted: false) }
            (copy, hash) = (object, object?.hash(key: read.request.key))
        case .matched:
            break
        case .answered(.same) where copy != nil, .answered(.copy(nil)) where copy == nil:
            break
        case .answered(.copy) where PlantedBug.anyCopyConfirmsHead.isPlanted:
            break
        case .answered, .loaded, .lost:
            return .doubt(hasCounted: false)
        }
        agreeing.insert(call.position)
        if PlantedBug.oneReplicaConfirmsHead.isPlanted { return .confirmed }
        if !hasSent { ask(unsent, as: call.slot, into: &effects) }
        guard agreeing.count >= count else { return .waiting }
        return isSettled ? .confirmed : .doubt(hasCounted: true)
    }

    private func canCompare(_ object: Object?, forgettings: UInt64) -> Bool {
        // A value that a wrong clock has shrunk has kept its hash, and the others may have its bytes.
        if object?.siblings.contains(where: \.isShrunken) == true, !PlantedBug.shrunkenCopyIsCompared.isPlanted {
            return false
        }
        return !read.request.followsRegisters || CopyOrigin.ownStore(forgettings: forgettings).isVouched(under: plan)
    }

    /// Whether a ``RegisterWatch`` would let the read return the copy, at any time.
    private var isSettled: Bool {
        guard read.request.followsRegisters, let copy, copy.hasAtomicWrite else { return true }
        return copy.hasVoted && copy.siblings.allSatisfy { $0.expiry == 0 }
            && Round(map: plan.wholeMap, own: nil).isQuorum(agreeing)
    }
}
