import Causality
import Consensus
import Coordinator
import StateMachines

/// The distinct states of an operation at its proposer. Production's `AtomicCoordination` and `RegisterStep` handle
/// each event in each of them once; after that the result is looked up.
final class ProposerTable {
    typealias Index = UInt16

    /// The operation has not begun.
    static let waiting: Index = 0
    /// It has its response, or its attempt has failed.
    static let ended: Index = 1

    /// All that the future of an attempt depends on.
    struct Proposer: Hashable {
        enum Phase {
            case waiting, preparing, prepared, accepting, ended
        }

        var phase: Phase
        var operation = 0
        /// The node, as long as its store or its restart matters.
        var node: Int?
        /// The view of the round in progress.
        var fingerprint: Fingerprint?
        /// The replicas whose answers may still count.
        var outstanding: PositionSet = []
        /// The copy in the round's exchange.
        var sent: CopyTable.Index = 0
        /// The merged answers of the first round.
        var answers: CopyTable.Index = 0
        /// For a read, the increments that were returned before it began.
        var floor: UInt8 = 0
        /// What the client learns if the vote is chosen.
        var result = ReturnedValues()
    }

    /// A round begins at a node with this copy, which counts unless the node is catching up.
    struct Beginning: Hashable {
        let operation: Int
        let node: Int
        let fingerprint: Fingerprint
        let copy: CopyTable.Index
        let counts: Bool
        let floor: UInt8
    }

    enum Event: Hashable {
        case began(Beginning)
        case answered(by: Int, CopyTable.Index)
    }

    struct Outcome {
        var next: Index
        /// The copy of the proposer's node after the beginning of a round.
        var copy: CopyTable.Index = 0
        var returned = ReturnedValues()
    }

    private struct Step: Hashable {
        let proposer: Index
        let event: Event
    }

    private let scenario: RegisterScenario
    private let copies: CopyTable
    private var proposers = IndexTable<Index, Proposer>()
    /// For each proposer, the first machine that has got there.
    private var machines: [AtomicCoordination] = []
    private var outcomes: [Step: Outcome?] = [:]

    init(_ scenario: RegisterScenario, _ copies: CopyTable) {
        self.scenario = scenario
        self.copies = copies
        for phase in [Proposer.Phase.waiting, .ended] { _ = index(of: Proposer(phase: phase), AtomicCoordination()) }
    }

    subscript(index: Index) -> Proposer { proposers[index] }

    /// Returns what an event leads to, or `nil` if a round cannot begin.
    func handle(_ event: Event, at index: Index) -> Outcome? {
        let step = Step(proposer: index, event: event)
        if let known = outcomes[step] { return known }
        let (proposer, coordination) = (proposers[index], machines[Int(index)])
        let outcome =
            switch event {
            case .began(let beginning): begin(beginning, proposer, coordination)
            case .answered(let node, let copy):
                receive(.copy(copies[copy]), from: node, proposer, coordination) ?? Outcome(next: index)
            }
        outcomes[step] = .some(outcome)
        return outcome
    }

    private func begin(_ beginning: Beginning, _ before: Proposer, _ coordination: AtomicCoordination) -> Outcome? {
        var (proposer, coordination, copy) = (before, coordination, copies[beginning.copy])
        var map = beginning.fingerprint.map
        if scenario.brokenRules.contains(.quorumIsJoint) { map.holders = map.owners }
        let round = Round(map: map, own: beginning.node)
        let (number, writes) = (UInt64(beginning.operation), scenario.operations[beginning.operation].writes)
        let amount: UInt8 = writes ? 1 << number : 0
        let step: RegisterStep
        if proposer.phase == .waiting {
            // Only the order of ballots matters. It is that of the operations, whichever node proposes them.
            let below = Ballot(generation: .first, round: 2 * number + 1, bootID: 0, attempt: 0)
            guard copy.promise < below else { return nil }
            _ = coordination.prepare(in: round, bootID: 0, attempt: 0, generation: .first)
            step = .promise(above: below, bootID: 0, attempt: 0, generation: .first)
            proposer = Proposer(
                phase: .preparing, operation: beginning.operation, node: beginning.node, floor: beginning.floor)
        } else {
            let operation = AtomicOperation(writes ? .increment(Int64(amount)) : .none)
            step = coordination.propose(.entries([Proposal.Entry(operation, latest: .zero)]), in: round)
            proposer.phase = .accepting
            if scenario.loss != .restored || beginning.node != scenario.victim.rawValue { proposer.node = nil }
        }
        let store = StoreContext(
            actor: ActorID(node: NodeID(high: 1, low: number), epoch: 1), generation: .first, limits: SiblingLimits(),
            wall: 0, now: .zero)
        copy.merge(step.incoming)
        let performed = step.perform(on: &copy, store)
        let stored = copies.index(of: copy)
        guard case .send(let object, _) = coordination.performed(performed, copy: copy) else {
            return Outcome(next: Self.ended, copy: stored)
        }
        (proposer.fingerprint, proposer.outstanding) = (beginning.fingerprint, round.outstanding)
        (proposer.sent, proposer.answers) = (copies.index(of: object), proposer.phase == .preparing ? stored : 0)
        if proposer.phase == .accepting {
            proposer.result.insert(copy.increments, floor: proposer.floor)
            proposer.result.insert(copy.increments - amount)
            if !writes, scenario.brokenRules.contains(.readIsVoted) {
                return Outcome(next: Self.ended, copy: stored, returned: proposer.result)
            }
        }
        let committed = beginning.counts ? receive(.same, from: beginning.node, proposer, coordination) : nil
        var outcome = committed ?? Outcome(next: index(of: proposer, coordination))
        outcome.copy = stored
        return outcome
    }

    /// Returns `nil` if the answer does not count. It is then taken for lost, since it could only end the attempt.
    private func receive(
        _ answer: ExchangeAnswer, from node: Int, _ proposer: Proposer, _ coordination: AtomicCoordination
    ) -> Outcome? {
        var (proposer, coordination) = (proposer, coordination)
        let missing = coordination.round?.missing
        let step = coordination.receive(answer, from: node)
        guard coordination.round?.missing != missing else { return nil }
        proposer.outstanding.remove(node)
        if proposer.phase == .preparing, case .copy(let copy) = answer {
            proposer.answers = copies.merge(proposer.answers, copies.index(of: copy))
        }
        if case .chosen = step { return Outcome(next: Self.ended, returned: proposer.result) }
        if step == .propose {
            (proposer.phase, proposer.fingerprint, proposer.outstanding, proposer.sent) = (.prepared, nil, [], 0)
        }
        return Outcome(next: index(of: proposer, coordination))
    }

    private func index(of proposer: Proposer, _ coordination: AtomicCoordination) -> Index {
        let index = proposers.index(of: proposer)
        if index == machines.count { machines.append(coordination) }
        return index
    }
}
