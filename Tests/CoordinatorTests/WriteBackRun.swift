import Causality
import Coordinator
import Testing

/// A get with write-back and replicas that really store copies, so that each reply is compared with their content.
struct WriteBackRun {
    /// An event of the run.
    enum Event: Hashable {
        case answer(Int)
        case store(Int)
        case fail(Int)
        case hedge
        case patience
        case deadline
    }

    let world: World
    let required: QuorumRequirement
    private let map: ReplicaMap
    private var coordination: GetCoordination
    /// The current copy of each replica.
    private var copies: [Object?]
    private var toAnswer: PositionSet = []
    private var toStore: PositionSet = []
    /// The replicas that answered with the whole result, or have stored it.
    private var informed: PositionSet = []
    private var answered: PositionSet = []
    /// The merge of the answers when there were enough of them.
    private var answer: Object?
    private var merged: Object?
    private var repaired: PositionSet = []
    private var events: [Event] = []
    private(set) var reply: GetOutcome?
    private(set) var isFinished = false
    private(set) var hasWrittenBack = false
    private var isImpatient = false

    init(world: World, required: QuorumRequirement, copies: [Object?], reach: GetReach) {
        self.world = world
        self.required = required
        self.copies = copies
        map = world.map
        coordination = GetCoordination(map: map, requirement: required, isSloppy: false, reach: reach)
    }

    /// The events that can happen next; none once the run has finished.
    var enabled: [Event] {
        guard !isFinished else { return [] }
        return toAnswer.map { .answer($0) } + toStore.map { .store($0) } + (toAnswer | toStore).map { .fail($0) }
            + (coordination.canHedge ? [.hedge] : [])
            + (isImpatient ? [] : [.patience]) + [.deadline]
    }

    mutating func begin() {
        take(coordination.begin())
    }

    mutating func apply(_ event: Event) {
        events.append(event)
        switch event {
        case .answer(let position):
            toAnswer.remove(position)
            answered.insert(position)
            let copy = copies[position]
            merge(copy, into: &merged)
            note(copy, of: position)
            take(coordination.receive(copy, from: position))
        case .store(let position):
            toStore.remove(position)
            merge(answer, into: &copies[position])
            informed.insert(position)
            take(coordination.writtenBack(position))
        case .fail(let position):
            toAnswer.remove(position)
            toStore.remove(position)
            take(coordination.fail(position))
        case .hedge:
            take(coordination.hedge())
        case .patience:
            isImpatient = true
            take(coordination.useFallbacks())
        case .deadline:
            take(coordination.expire())
            require(isFinished && reply != nil, "no reply by the deadline")
        }
    }

    /// Fixes the result when there are enough answers, and notes which replicas have all of it.
    private mutating func note(_ copy: Object?, of position: Int) {
        if let answer {
            if covers(copy, answer) { informed.insert(position) }
        } else if reply == nil, isEnough(answered), merged != nil {
            answer = merged
            informed = PositionSet(answered.filter { covers(copies[$0], answer) })
        }
    }

    private mutating func take(_ step: GetStep) {
        require(step.ask.isEmpty || answer == nil, "asks \(step.ask) though the result is fixed")
        require(step.writeBack.isEmpty || reply == nil, "writes back after the reply")
        require(((step.ask | step.writeBack) - map.replicas).isEmpty, "a fallback in a strict read")
        toAnswer = toAnswer | step.ask
        toStore = toStore | step.writeBack
        repaired = repaired | step.writeBack | step.repair
        hasWrittenBack = hasWrittenBack || !step.writeBack.isEmpty
        if let outcome = step.reply {
            require(reply == nil, "replies twice")
            reply = outcome
            check(outcome)
        } else if reply == nil {
            require(answer == nil || !isEnough(informed), "waits for more than it needs")
        }
        guard step.isFinished else { return }
        isFinished = true
        require(reply != nil, "finishes without a reply")
        for position in (answered & map.replicas) - repaired {
            require(covers(copies[position], merged), "\(position) is stale and not repaired")
        }
    }

    private func check(_ outcome: GetOutcome) {
        switch outcome {
        case .found(let object):
            require(object == answer, "returns \(object)")
            let having = PositionSet((0..<world.count).filter { covers(copies[$0], object) })
            require(isEnough(having), "only \(having) have what it returns")
            require(isEnough(informed), "only \(informed) are known to have it")
        case .absent:
            require(merged == nil && isEnough(answered), "\(answered) say that the key is absent")
        case .unavailable(let required, let available):
            require(available < required, "\(available) are not fewer than \(required)")
            let awaited = toStore - informed
            require(toAnswer.isEmpty && awaited.isEmpty, "\(toAnswer) and \(awaited) were not waited for")
        case .timeout(let required, let available):
            require(available < required, "\(available) are not fewer than \(required)")
            require(events.last == .deadline, "a timeout before the deadline")
        }
    }

    private func isEnough(_ positions: PositionSet) -> Bool {
        (positions & map.holders).count >= required.holders
            && (positions & map.holders).count >= world.holders(forPrimaries: required.primaries, among: positions)
            && (positions & map.owners).count >= max(required.owners, required.primaries)
            && (positions & map.replicas).count >= required.replicas
    }

    private func covers(_ copy: Object?, _ object: Object?) -> Bool {
        guard let object else { return true }
        guard var copy else { return false }
        return !copy.merge(object)
    }

    private func merge(_ object: Object?, into copy: inout Object?) {
        guard let object else { return }
        if copy == nil {
            copy = object
        } else {
            copy?.merge(object)
        }
    }
}

extension WriteBackRun: ComparedRun {
    var description: String {
        "\(world); R \(required.holders), owners \(required.owners), PR \(required.primaries); \(events)"
    }
}
