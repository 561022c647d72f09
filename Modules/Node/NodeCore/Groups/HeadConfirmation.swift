import Causality
import Consensus
import Coordinator
import Hashing
import PlantedBugs
import StateMachines
import Storage

/// A strict read of a group's head that only asks whether the replicas still have a known copy. Their indexes answer.
///
/// If a quorum vouches for that copy, an ordinary read would have got it from each of them, and returned it. Any other
/// answer leaves the decision to such a read.
struct HeadConfirmation {
    /// What an ordinary read needs in order to take over.
    struct Read {
        let request: GetRequest
        let caller: Caller
        let began: Instant
        let deadline: Instant
    }

    enum Event {
        case answered(PeerResponse, position: Int)
        /// The index of the own store was not enough, so it has read its copy.
        case loaded(Object?, position: Int, forgettings: UInt64)
        case lost(positions: [Int])
        case alarm
    }

    enum Verdict {
        /// The replicas are slow, so the others have to be asked too.
        case hedge(PositionSet)
        case reply(KeyResponse)
        case doubt
    }

    let read: Read
    let plan: ReplicaPlan
    private let head: RecentHeads.Head
    private let token: Token
    private let round: Round
    private var asked: PositionSet = []
    private var vouching: PositionSet = []

    /// Returns `nil` while the partition moves or lacks a quorum, or this node is catching up with it.
    init?(of head: RecentHeads.Head, for read: Read, token: Token, under plan: ReplicaPlan) {
        round = Round(map: plan.map, own: nil)
        guard plan.map.owners == plan.map.holders, round.isPossible, !plan.view.isCatchingUp(plan.partition) else {
            return nil
        }
        self.head = head
        self.read = read
        self.token = token
        self.plan = plan
    }

    /// The replicas that a hedge would ask.
    private var reserve: PositionSet { (plan.map.holders & plan.map.reachable) - asked }

    /// Asks replicas, of which one may be the own store. Returns the time of the next alarm.
    mutating func ask(
        _ positions: PositionSet, as slot: SlotID, hedgingAt hedgeTime: Instant,
        into effects: inout Effects<RequestEffect>
    ) -> Instant {
        asked = asked | positions
        for position in positions {
            let call = CallID(.confirmations, slot, position: position)
            let node = plan.node(at: position)
            if node == plan.view.own {
                let known = KnownCopy(hash: head.hash, forgettings: plan.view.standing.forgettings)
                effects.emit(.load(call, token: token.value, key: read.request.key, unless: known))
            } else {
                let question = PeerRequest.read(
                    key: read.request.key, view: plan.placement, generation: plan.view.generation, knownHash: head.hash)
                effects.emit(.send(question, to: node, call: call))
            }
        }
        return reserve.isEmpty ? read.deadline : min(hedgeTime, read.deadline)
    }

    /// Returns `nil` while it waits. It adjusts the delay of hedges as an ordinary read does.
    mutating func handle(_ event: Event, at now: Instant, delay: inout HedgeDelay) -> Verdict? {
        switch event {
        case .answered(.same, let position):
            return count(position, delay: &delay)
        case .answered(.copy(let copy), let position) where isHead(copy):
            return count(position, delay: &delay)
        case .loaded(let copy, let position, let forgettings)
        where isHead(copy) && CopyOrigin.ownStore(forgettings: forgettings).isVouched(under: plan):
            return count(position, delay: &delay)
        case .answered, .loaded:
            return .doubt
        case .lost(let positions):
            return positions.contains { (asked - vouching).contains($0) } ? .doubt : nil
        case .alarm where now < read.deadline:
            delay.record(inTime: vouching.count, late: (asked - vouching).count)
            return .hedge(reserve)
        case .alarm:
            let failure = KeyFailure.timeout(
                required: round.requiredCount, available: vouching.count,
                missing: plan.members(at: plan.map.holders - vouching), outcome: .notApplied)
            return .reply(.failed(failure))
        }
    }

    private func isHead(_ copy: Object?) -> Bool {
        copy?.hash(key: read.request.key) == head.hash || PlantedBug.anyCopyConfirmsHead.isPlanted
    }

    private mutating func count(_ position: Int, delay: inout HedgeDelay) -> Verdict? {
        vouching.insert(position)
        guard round.isQuorum(vouching) || PlantedBug.oneReplicaConfirmsHead.isPlanted else { return nil }
        if !reserve.isEmpty { delay.record(inTime: vouching.count, late: 0) }
        return .reply(.found(head.visible))
    }
}
