import Causality
import Coordinator
import Hashing
import PlantedBugs
import Ring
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
    /// If a local read has become this atomic operation, the plain writes that it has found. The response gets them
    /// too, because the proposer's majority need not meet a local quorum.
    let localWrites: Object?
    /// Whether it is a plain write that replaces what its coordinator has not seen.
    let replacesUnseen: Bool
    /// Whether it is a delete that is to remove whatever the key has.
    let deletesUnseen: Bool
    private let returnsObject: Bool

    init(
        _ request: WriteRequest, of caller: Caller, token: Token, began: Instant, deadline: Instant, latest: Instant,
        isFromPeer: Bool, localWrites: Object? = nil
    ) {
        switch request {
        case .plain(let put):
            (key, options) = (put.key, put.options)
            (replacesUnseen, returnsObject) = (put.replacesUnseen, put.returnsObject)
            deletesUnseen = replacesUnseen && put.content == .tombstone
        case .atomic(let command):
            (key, options) = (command.key, command.options)
            (replacesUnseen, returnsObject, deletesUnseen) = (false, false, false)
        }
        self.request = request
        self.caller = caller
        self.token = token
        self.began = began
        self.deadline = deadline
        self.latest = latest
        self.isFromPeer = isFromPeer
        self.localWrites = localWrites
    }

    /// Creates the write of a client.
    convenience init(
        _ request: WriteRequest, of caller: Caller, under view: ClusterView, began: Instant, deadline: Instant,
        localWrites: Object? = nil
    ) {
        self.init(
            request, of: caller, token: view.ring.tokenSpace.token(of: request.key), began: began, deadline: deadline,
            latest: deadline, isFromPeer: false, localWrites: localWrites)
    }

    /// Whether this is a read that has become an atomic operation, and so can be repeated.
    var isRead: Bool { request.operation?.change == AtomicOperation.Change.none }

    /// Whether it writes the head or a page of a group.
    var isOfGroup: Bool { ClosedKeys.contains(key) }

    /// Whether it deletes the page of a group, in whatever state each replica has that.
    var deletesPage: Bool { ClosedKeys.isPage(key) && deletesUnseen }

    /// Returns the node whose site has to take part in an atomic operation. A majority of all owners need not have the
    /// local writes of that site, and its local reads need not meet that majority.
    func origin(in context: borrowing ShardContext) -> NodeID? {
        guard case .atomic(let command) = request, !isOfGroup else { return nil }
        if isFromPeer { return command.origin }
        return context.configuration.read == .local || context.configuration.write == .local ? context.view.own : nil
    }

    /// Returns why no coordinator could accept the write, if there is a reason.
    func refusal(under plan: ReplicaPlan, _ configuration: ShardConfiguration) -> RequestFailure? {
        let owners: Int = plan.map.owners.count
        return owners > 0 ? options.flawOfWrite(owners: owners, isDurable: configuration.isDurable) : nil
    }

    /// Returns W, among the members that count.
    func size(_ configuration: ShardConfiguration) -> QuorumSize {
        (options.write ?? configuration.write).withoutZone
    }

    func requirement(in plan: ReplicaPlan, _ configuration: ShardConfiguration) -> QuorumRequirement {
        .write(size(configuration), primaries: options.primaryWrite, durable: options.durableWrite, map: plan.map)
    }

    /// Returns the number of acknowledgements that the write needs, for failures.
    func requiredCount(in plan: ReplicaPlan, _ configuration: ShardConfiguration) -> Int {
        max(requirement(in: plan, configuration).owners, 1)
    }

    /// Returns the failure of a write for which no coordinator is left.
    func lackOfOwners(in plan: ReplicaPlan, _ configuration: ShardConfiguration) -> RequestFailure {
        .unavailable(
            required: requiredCount(in: plan, configuration), available: 0, missing: plan.members(at: plan.map.owners),
            outcome: .notApplied)
    }

    /// Returns what the coordinator gives its own store, which answers with the object and its dot.
    func localWrite(recovered: Object?, under generation: ReapGeneration) -> ClientWrite {
        guard case .plain(let request) = request else { preconditionFailure("\(request) is not a plain write") }
        return ClientWrite(
            token: token.value, key: request.key, content: request.content, seeing: request.seeing,
            precondition: request.precondition, expiry: request.expiry, recovered: recovered, generation: generation,
            latest: latest)
    }

    /// Returns the response of a proposer, with the ``localWrites``.
    func addingLocalWrites(to response: KeyResponse) -> KeyResponse {
        guard var merged = localWrites, !merged.context.isEmpty, !PlantedBug.proposerHidesLocalWrites.isPlanted
        else { return response }
        if case .found(let object) = response { merged.merge(object) } else if response != .absent { return response }
        return .found(merged)
    }

    /// Returns the response to a plain write that has succeeded.
    func success(_ made: LocalWrite.Made) -> KeyResponse {
        .written(dot: made.dot, object: returnsObject ? made.object.visible : nil)
    }
}

/// A write that this node is to coordinate.
struct Assignment {
    let put: ReceivedPut
    let plan: ReplicaPlan
    /// The position of this node in the plan.
    let own: Int
    var rejectedBy: Rejections = Rejections()
}

/// The nodes that were asked to coordinate a write before, and certainly have not applied it.
struct Rejections {
    var all: PositionSet = []
    /// Those whose disks are full or have failed.
    var disks: PositionSet = []
}

extension RequestFailure {
    /// Creates the failure of a write that the local store has rejected.
    init(_ refusal: StoreRefusal, of key: ByteBuffer, retryAfter: Int) {
        self =
            switch refusal {
            case .preconditionFailed: .preconditionFailed
            case .overLimit(.tooManySiblings(let limit)): .tooManySiblings(limit: limit)
            case .overLimit(.valueTooLarge(let limit)), .overLimit(.objectTooLarge(let limit)),
                .overLimit(.contentTypeTooLong(let limit)):
                .tooLarge(limit: limit)
            case .overLimit(.contextTooLarge(let limit)):
                .invalid(
                    "the context of the key would exceed \(limit) entries: if the write has a context, leave it out; "
                        + "otherwise delete the key, and wait until it is reaped")
            case .busy, .tooLate, .otherGeneration, .suspended, .reapedLately, .needsMajority:
                .busy(retryAfterMilliseconds: retryAfter)
            case .storage(let failure) where failure.isLackOfRoom && ClosedKeys.contains(key):
                .full(failure.description, outcome: .notApplied)
            case .storage(let failure): .storage(failure.description, outcome: .notApplied)
            }
    }
}
