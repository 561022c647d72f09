import Causality
import Coordinator
import Hashing
import PlantedBugs
import StateMachines
import Storage

/// A write as this node has received it, from a client or from another node. It stays the same when the write is tried
/// again, with another coordinator or under another view. It is a class, because each step passes it on.
final class ReceivedPut: Sendable {
    let request: WriteRequest
    let key: ByteBuffer
    let options: RequestOptions
    let caller: Caller
    let token: Token
    let began: Instant
    let deadline: Instant
    /// The last instant at which the store may prepare the write: the deadline, or the end of its lease.
    let latest: Instant
    /// Whether another node has forwarded the write to this one. If this node rejects it, that node looks for another
    /// coordinator.
    let isFromPeer: Bool
    /// Whether this node coordinates it although another owner is first.
    let isOutOfTurn: Bool
    /// If this is a second write (``UnseenReports``), the timestamp of the first.
    let firstTimestamp: HybridTimestamp?

    init(
        request: WriteRequest, caller: Caller, token: Token, began: Instant, deadline: Instant, latest: Instant,
        isFromPeer: Bool, isOutOfTurn: Bool = false, firstTimestamp: HybridTimestamp? = nil
    ) {
        (self.request, key, options) = (request, request.key, request.options)
        self.caller = caller
        self.token = token
        self.began = began
        self.deadline = deadline
        self.latest = latest
        self.isFromPeer = isFromPeer
        self.isOutOfTurn = isOutOfTurn
        self.firstTimestamp = firstTimestamp
    }

    /// Whether this is a second write (``UnseenReports``). The first has taken effect, whatever becomes of this one.
    var isSecond: Bool { firstTimestamp != nil }

    /// Whether this is a read that has become an atomic operation, and so can be repeated.
    var isRead: Bool { request.operation?.change == AtomicOperation.Change.none }

    /// Whether it is a plain write that replaces what its coordinator has not seen.
    var replacesUnseen: Bool {
        if case .plain(let request) = request { request.replacesUnseen } else { false }
    }

    /// Whether it deletes the page of a group, in whatever state each replica has that.
    var deletesPage: Bool {
        guard ClosedKeys.isPage(key), case .plain(let request) = request else { return false }
        return request.content == .tombstone && request.replacesUnseen
    }

    /// Whether it writes the loss mark over the head of a group.
    var buriesHead: Bool {
        guard ClosedKeys.contains(key), case .plain(let request) = request, case .value(let bytes, _) = request.content
        else { return false }
        return bytes == AtomicOperation.lossMark
    }

    /// Whether it is a plain write whose response has the object.
    var returnsObject: Bool {
        if case .plain(let request) = request { request.returnsObject } else { false }
    }

    /// Returns what the coordinator gives its own store, which answers with the object and its dot.
    func localWrite(_ request: PutRequest, recovered: Object?, under generation: ReapGeneration) -> ClientWrite {
        var write: ClientWrite = ClientWrite(
            token: token.value, key: request.key, content: request.content, seeing: request.seeing,
            precondition: request.precondition, expiry: request.expiry, recovered: recovered, generation: generation,
            latest: latest)
        if isOutOfTurn { write.stage = .outOfTurn }
        if let firstTimestamp { write.stage = .second(firstTimestamp) }
        return write
    }
}

/// What follows when the outcome of a write is known.
enum PutConclusion {
    case respond(KeyResponse, to: ReceivedPut)
    /// Replicas have reported dots that a second write has to replace (``UnseenReports``).
    case writeAgain(ReceivedPut)
}

/// A write that this node coordinates.
struct PutWork {
    let put: ReceivedPut
    /// The generation before the object was made. A restart keeps it, because the object stays the same.
    let generation: ReapGeneration
    var plan: ReplicaPlan
    /// The position of this node in the plan.
    var own: Int
    var coordination: PutCoordination
    var local = LocalWrite.preparing
    var reports = UnseenReports()
    /// The time from which fallbacks take the places of silent replicas.
    var fallbackTime: Instant = .zero
    /// Whether a replica had a different view of the partition. The write is sent again with the next view.
    var isStale = false
    /// Whether a replica has had no room for the page of a group.
    var lacksRoom: Bool = false
    /// If the first owner of a put out of turn was asked for its time, until when it may answer.
    var firstOwnerPatience: Instant?
    /// The nodes that rejected the write before, when they were asked to coordinate it.
    let rejectedBy: PositionSet

    /// Whether replicas have to report what the object lacks (``UnseenReports``).
    var asksForUnseen: Bool { put.replacesUnseen && !PlantedBug.staleCoordinatorIsTrusted.isPlanted }

    /// Sends the object to the replicas and fallbacks of a step, and stores its hints.
    func emitMessages(_ step: PutStep, as slot: SlotID, isTraced: Bool, into effects: inout Effects<RequestEffect>) {
        guard !(step.send | step.sendToFallbacks | step.hint).isEmpty, let (object, dot) = local.made else { return }
        let (key, asksForUnseen): (ByteBuffer, Bool) = (put.key, asksForUnseen)
        for position in step.send {
            var placement: PlacementView = plan.placement
            placement.asksForUnseen = asksForUnseen && plan.canReportUnseen(at: position)
            effects.emit(
                .send(
                    .store(key: key, object: object, purpose: .write(placement), generation: generation),
                    to: plan.node(at: position), call: CallID(.puts, slot, position: position)))
        }
        for position in step.sendToFallbacks {
            effects.emit(.observe(.fallbackUsed))
            effects.emit(
                .send(
                    .store(key: key, object: object, purpose: .fallback, generation: generation),
                    to: plan.node(at: position), call: CallID(.puts, slot, position: position)))
        }
        for position in step.hint {
            if isTraced { effects.emit(.followUp(for: put.caller)) }
            let recipient: NodeID = plan.node(at: position)
            effects.emit(.store(.ignored, .hint(recipient: recipient, token: put.token.value, key: key)))
            effects.emit(.transferNeeded(.hint(recipient)))
            effects.emit(.observe(.hinted(recipient: recipient, key: key, dot: dot)))
        }
    }

    func conclude(_ outcome: PutOutcome) -> PutConclusion {
        if outcome == .written, let object = local.made?.object, let second = reports.second(after: put, made: object) {
            return .writeAgain(second)
        }
        return .respond(response(for: outcome), to: put)
    }

    private func response(for outcome: PutOutcome) -> KeyResponse {
        switch outcome {
        case .written:
            local.made.map { .written(dot: $0.dot, object: put.returnsObject ? $0.object.visible : nil) }
                ?? .failed(.storage("the write has no dot", outcome: .unknown))
        case .unavailable(_, _, let outcome) where lacksRoom:
            .failed(.full("an owner's disk is full, or its memory is nearly used up", outcome: outcome))
        case .unavailable(let required, let available, let outcome):
            // If one acknowledgement is enough, the cause is this node's disk rather than a missing member.
            if let failure = local.failure, required <= 1 {
                .failed(.storage(failure.description, outcome: outcome))
            } else {
                .failed(.unavailable(required: required, available: available, missing: missing, outcome: outcome))
            }
        case .timeout(let required, let available):
            .failed(.timeout(required: required, available: available, missing: missing, outcome: .unknown))
        }
    }

    private var missing: [MissingMember] { plan.members(at: coordination.missing) }
}
