import Causality
import Coordinator
import Hashing
import PlantedBugs
import StateMachines
import Storage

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
    /// What its ``FirstRead`` has added to the own copy, which is usually nothing.
    var learned: Object?
    /// Whether it has read first, so that it needs no reports.
    var isInformed: Bool = false
    /// Whether the own store has refused it for lack of a majority, which a further read has to find.
    var needsMajority: Bool = false
    /// Whether a replica had a different view of the partition. The write is sent again with the next view.
    var isStale = false
    /// Whether a replica has had no room for the page of a group.
    var lacksRoom: Bool = false
    private let rejectedBy: Rejections

    init(_ assignment: Assignment, generation: ReapGeneration, _ configuration: ShardConfiguration) {
        (put, plan, own, rejectedBy) = (assignment.put, assignment.plan, assignment.own, assignment.rejectedBy)
        self.generation = generation
        coordination = PutCoordination(
            map: plan.map, requirement: put.requirement(in: plan, configuration),
            isSloppy: put.options.sloppy || PlantedBug.strictWriteCountsFallbacks.isPlanted, own: own)
        coordination.distant = plan.distant
    }

    var assignment: Assignment { Assignment(put: put, plan: plan, own: own, rejectedBy: rejectedBy) }

    /// Returns the write under another plan, with its object.
    func restarted(under plan: ReplicaPlan, own: Int, _ configuration: ShardConfiguration) -> PutWork {
        let assignment: Assignment = Assignment(put: put, plan: plan, own: own, rejectedBy: rejectedBy)
        var again: PutWork = PutWork(assignment, generation: generation, configuration)
        (again.local, again.learned, again.isInformed, again.lacksRoom) = (local, learned, isInformed, lacksRoom)
        again.local.restart()
        again.protectAtomicWrite()
        return again
    }

    /// Finds the fallbacks, unless the write has them, or its response.
    mutating func offerFallbacks(down: DownNodes) {
        guard !coordination.hasReplied, plan.fallbacks.isEmpty else { return }
        coordination.offer(fallbacks: plan.addFallbacks(down: down))
    }

    /// Has the write wait for a majority if its key has an atomic write, which it could otherwise undo much later. A
    /// local quorum is its client's choice not to wait for other sites.
    mutating func protectAtomicWrite() {
        guard local.made?.object.hasAtomicWrite == true, !plan.isLocal,
            !PlantedBug.plainWriteIgnoresRegister.isPlanted
        else { return }
        coordination.requireMajority()
    }

    /// Whether replicas have to report if the object lacks what they know. One that does so does not count.
    var asksForUnseen: Bool {
        put.replacesUnseen && (plan.isLocal ? PlantedBug.localWriteAsksForReports.isPlanted : !isInformed)
    }

    /// Handles the report of a replica.
    mutating func report(_ position: Int, isDurable: Bool) -> PutStep {
        // All values of a page are the same, so it does not matter which of them stay.
        put.isOfGroup || PlantedBug.reportedWriteIsAcknowledged.isPlanted
            ? coordination.acknowledge(position, isDurable: isDurable) : coordination.report(position)
    }

    func firstRead(_ configuration: ShardConfiguration) -> FirstRead {
        FirstRead(before: put, under: plan, needsMajority: needsMajority, configuration)
    }

    /// Returns the read with which this node learns what it has missed. That helps the other shards too.
    private func readOfMissed(_ context: borrowing ShardContext) -> Read {
        Read(
            GetRequest(key: put.key), for: .repair(put.caller), began: context.now,
            deadline: context.deadline(after: nil))
    }

    /// Returns what the own store gets.
    func localWrite(recovered: Object?, lacksQuorum: Bool = false) -> ClientWrite {
        var write: ClientWrite = put.localWrite(recovered: recovered, under: generation)
        if lacksQuorum || !plan.hasMajority, !plan.isLocal, !PlantedBug.plainWriteIgnoresRegister.isPlanted {
            write.lacksMajority = !put.isOfGroup
        }
        return write
    }

    /// The failure of a write that has needed a majority, and was not applied.
    var lackOfMajority: RequestFailure {
        let required: Int = QuorumSize.quorum.resolved(owners: plan.map.owners.count)
        return .unavailable(
            required: required, available: min((plan.map.holders & plan.map.reachable).count, required - 1),
            missing: plan.members(at: plan.map.replicas - plan.map.reachable), outcome: .notApplied)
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
            placement.asksForUnseen = asksForUnseen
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

    /// Sends the outcome. Returns whether the write has failed because this node had missed another, which it reads.
    func reply(_ outcome: PutOutcome, _ context: inout ShardContext) -> Bool {
        let hasMissedWrite: Bool = coordination.isReported && outcome != .written
        if hasMissedWrite, PlantedBug.reportedWriteIsRepeated.isPlanted {
            context.refer(.route(put))
            return true
        }
        if hasMissedWrite { context.refer(.read(readOfMissed(context))) }
        context.countRequest()
        context.reply(response(to: outcome), to: put)
        return hasMissedWrite
    }

    private func response(to outcome: PutOutcome) -> KeyResponse {
        guard outcome == .written, let made = local.made else { return .failed(failure(for: outcome)) }
        return put.success(made)
    }

    private func failure(for outcome: PutOutcome) -> RequestFailure {
        switch outcome {
        case .written:
            .storage("the write has no dot", outcome: .unknown)
        case .unavailable(_, _, let outcome) where lacksRoom:
            .full("an owner's disk is full, or its memory is nearly used up", outcome: outcome)
        case .unavailable(let required, let available, let outcome):
            // If one acknowledgement is enough, the cause is this node's disk rather than a missing member.
            if let failure = local.failure, required <= 1 {
                .storage(failure.description, outcome: outcome)
            } else if coordination.isRefused {
                .storage(
                    "the disk is full or has failed at "
                        + plan.members(at: coordination.refused).map(\.name).joined(separator: ", "), outcome: outcome)
            } else {
                .unavailable(required: required, available: available, missing: missing, outcome: outcome)
            }
        case .timeout(let required, let available):
            .timeout(required: required, available: available, missing: missing, outcome: .unknown)
        }
    }

    private var missing: [MissingMember] { plan.members(at: coordination.missing) }
}
