import Causality
import Coordinator
import Hashing
import PlantedBugs
import StateMachines
import Storage

/// What follows when the outcome of a write is known.
enum PutConclusion {
    case respond(KeyResponse, to: ReceivedPut)
    /// Replicas have reported dots that a second write has to replace (``UnseenReports``).
    case writeAgain(ReceivedPut)
    /// It has missed its quorum, and was replaced at a replica before it arrived there.
    case investigate(ReplacedPuts.Inquiry)
}

/// A write that this node coordinates.
struct PutWork {
    let put: ReceivedPut
    /// The generation before the object was made. A restart keeps it, because the object stays the same.
    let generation: ReapGeneration
    private(set) var plan: ReplicaPlan
    /// The position of this node in the plan.
    let own: Int
    var coordination: PutCoordination
    var local = LocalWrite.preparing
    var reports = UnseenReports()
    /// For a local write without a context, which reads in place of asking for reports: what that read has added to
    /// the own copy, which is usually empty. `nil` for other writes.
    var learned: Object?
    /// Whether a replica had a different view of the partition. The write is sent again with the next view.
    var isStale = false
    /// Whether a replica has had no room for the page of a group.
    var lacksRoom: Bool = false
    /// Whether a replica has refused the write, because it is replaced there.
    private var isReplaced: Bool = false
    /// W.
    private let size: QuorumSize
    /// The nodes that rejected the write before, when they were asked to coordinate it.
    private let rejectedBy: PositionSet

    init(_ assignment: Assignment, generation: ReapGeneration, learned: Object?, _ configuration: ShardConfiguration) {
        (put, plan, own, rejectedBy) = (assignment.put, assignment.plan, assignment.own, assignment.rejectedBy)
        (self.generation, self.learned) = (generation, learned)
        size = put.size(configuration)
        coordination = PutCoordination(
            map: plan.map, requirement: put.requirement(in: plan, configuration),
            isSloppy: put.options.sloppy || PlantedBug.strictWriteCountsFallbacks.isPlanted, own: own)
        coordination.distant = plan.distant
    }

    var assignment: Assignment { Assignment(put: put, plan: plan, own: own, rejectedBy: rejectedBy) }

    /// Returns the write under another plan, with its object and the reports so far.
    func restarted(under plan: ReplicaPlan, own: Int, _ configuration: ShardConfiguration) -> PutWork {
        let assignment: Assignment = Assignment(put: put, plan: plan, own: own, rejectedBy: rejectedBy)
        var again: PutWork = PutWork(assignment, generation: generation, learned: learned, configuration)
        (again.local, again.reports, again.lacksRoom) = (local, reports, lacksRoom)
        again.local.restart()
        return again
    }

    /// Finds the fallbacks, unless the write has them, or its response.
    mutating func offerFallbacks(down: DownNodes) {
        guard !coordination.hasReplied, plan.fallbacks.isEmpty else { return }
        coordination.offer(fallbacks: plan.addFallbacks(down: down))
    }

    /// Handles a replica at which the write is replaced already.
    mutating func noteReplacement(at position: Int) -> PutStep {
        isReplaced = true
        return coordination.refuse(position)
    }

    /// Whether replicas have to report what the object lacks (``UnseenReports``).
    var asksForUnseen: Bool {
        put.replacesUnseen && (learned == nil || PlantedBug.localWriteAsksForReports.isPlanted)
            && !PlantedBug.staleCoordinatorIsTrusted.isPlanted
    }

    /// Returns the read of a local quorum with which a local write without a context begins. A sloppy write can do
    /// without it, and so gives it only a part of its time.
    func readOfSite(as slot: SlotID, _ context: borrowing ShardContext) -> Read {
        var request: GetRequest = GetRequest(key: put.key, options: RequestOptions(sloppy: put.options.sloppy))
        request.options.readsLocally = true
        let patience: Int64 = min(
            context.now.nanoseconds(to: put.deadline) / 2, 2 * context.configuration.fallbackDelay)
        let deadline: Instant = put.options.sloppy ? context.now.advanced(byNanoseconds: patience) : put.deadline
        return Read(request, for: .localPut(slot, put.caller), began: context.now, deadline: deadline)
    }

    /// Returns the read of the other replicas for a write whose own copy is damaged. That copy has counted for usual
    /// quorums too, so a local write asks a majority of all sites, or as many as it can reach.
    func readOfOthers(as slot: SlotID, _ context: borrowing ShardContext) -> Read {
        var request: GetRequest = GetRequest(key: put.key)
        if plan.isLocal {
            let whole: ReplicaMap = plan.wholeMap
            let others: Int = ((whole.owners & whole.holders & whole.reachable) - PositionSet(own)).count
            request.options.read = .count(
                UInt8(max(min(others, QuorumSize.quorum.resolved(owners: whole.owners.count)), 1)))
        }
        let end: Instant = context.now.advanced(byNanoseconds: 2 * context.configuration.fallbackDelay)
        return Read(request, for: .damagedPut(slot, put.caller), began: context.now, deadline: min(put.deadline, end))
    }

    /// Sends the object to the replicas and fallbacks of a step, and stores its hints.
    func emitMessages(_ step: PutStep, as slot: SlotID, _ context: inout ShardContext) {
        guard !(step.send | step.sendToFallbacks | step.hint).isEmpty, let (object, dot) = local.made else { return }
        let (key, asksForUnseen): (ByteBuffer, Bool) = (put.key, asksForUnseen)
        for position in step.send {
            var placement: PlacementView = plan.placement
            placement.asksForUnseen = asksForUnseen && plan.canReportUnseen(at: position)
            context.emit(
                .send(
                    .store(key: key, object: object, purpose: .write(placement), generation: generation),
                    to: plan.node(at: position), call: CallID(.puts, slot, position: position)))
        }
        for position in step.sendToFallbacks {
            context.emit(.observe(.fallbackUsed))
            context.emit(
                .send(
                    .store(key: key, object: object, purpose: .fallback, generation: generation),
                    to: plan.node(at: position), call: CallID(.puts, slot, position: position)))
        }
        for position in step.hint {
            if context.configuration.isTraced { context.emit(.followUp(for: put.caller)) }
            let recipient: NodeID = plan.node(at: position)
            context.emit(.store(.ignored, .hint(recipient: recipient, token: put.token.value, key: key)))
            context.emit(.transferNeeded(.hint(recipient)))
            context.emit(.observe(.hinted(recipient: recipient, key: key, dot: dot)))
        }
    }

    func conclude(_ outcome: PutOutcome) -> PutConclusion {
        guard let made = local.made else { return .respond(.failed(failure(for: outcome)), to: put) }
        if outcome == .written {
            return reports.second(after: put, made).map { .writeAgain($0) } ?? .respond(put.success(made), to: put)
        }
        guard isReplaced, case .unavailable = outcome else { return .respond(.failed(failure(for: outcome)), to: put) }
        let owners: Int = plan.map.owners.count
        let sizes: [QuorumSize] = [.quorum, size, put.options.durableWrite ?? size]
        let readSize: QuorumSize = sizes.max { $0.resolved(owners: owners) < $1.resolved(owners: owners) } ?? .quorum
        return .investigate(.init(put: put, made: made, readSize: readSize, failure: failure(for: outcome)))
    }

    private func failure(for outcome: PutOutcome) -> KeyFailure {
        switch outcome {
        case .written:
            .storage("the write has no dot", outcome: .unknown)
        case .unavailable(_, _, let outcome) where lacksRoom:
            .full("an owner's disk is full, or its memory is nearly used up", outcome: outcome)
        case .unavailable(let required, let available, let outcome):
            // If one acknowledgement is enough, the cause is this node's disk rather than a missing member.
            if let failure = local.failure, required <= 1 {
                .storage(failure.description, outcome: outcome)
            } else {
                .unavailable(required: required, available: available, missing: missing, outcome: outcome)
            }
        case .timeout(let required, let available):
            .timeout(required: required, available: available, missing: missing, outcome: .unknown)
        }
    }

    private var missing: [MissingMember] { plan.members(at: coordination.missing) }
}
