import Causality
import Coordinator
import Hashing
import PlantedBugs
import Ring
import StateMachines
import Storage

/// The requests of other nodes. A read or a store gets its answer once the local store has completed it.
struct Replica {
    private struct Work {
        let caller: Caller
        /// Whether the local copy has dots that a write without a context has not seen.
        var hasUnseen: Bool = false
        /// For a read: whether this node is catching up, and whether the reader has its membership, with all boot IDs.
        var isCatchingUp: Bool = false
        var hasSameMembership: Bool = true
        /// For a store: whether the object is the head or a page of a group.
        var isClosed: Bool = false
        /// For a read: the store's count up to which this node has caught up, or is doing so.
        var forgettings: UInt64 = 0

        /// Returns whether the copy of a read is evidence of a vote, given the store's count after it was read.
        func vouches(for copy: Object?, forgettings count: UInt64) -> Bool {
            guard !isCatchingUp, count <= forgettings else { return false }
            return hasSameMembership || copy?.hasRegister != true
        }
    }

    private var served: SlotTable<Work>

    init(capacity: Int) {
        served = SlotTable(capacity: min(capacity, CallID.slotLimit))
    }

    var count: Int { served.count }

    // MARK: - Requests

    /// Handles a request. Returns it if it is a forwarded write that this node is to coordinate.
    mutating func serve(_ request: PeerRequest, of caller: Caller, _ context: inout ShardContext) -> Assignment? {
        switch request {
        case .read(let key, let placement, let generation, let hash):
            read(key, under: placement, generation, unless: hash, for: caller, &context)
        case .store(let key, let object, let purpose, let generation):
            store(object, as: key, purpose, generation, for: caller, &context)
        case .coordinate(let write, let placement, let lease):
            return Self.accept(write, under: placement, lease, of: caller, &context)
        case .time:
            context.emit(.answerPeer(.time(context.time), to: caller))
        }
        return nil
    }

    private mutating func read(
        _ key: ByteBuffer, under placement: PlacementView, _ generation: ReapGeneration, unless hash: UInt64?,
        for caller: Caller, _ context: inout ShardContext
    ) {
        let view: ClusterView = context.view
        let token: Token = view.ring.tokenSpace.token(of: key)
        // If either node has gone back in time, its copy must not be merged with the other's.
        guard generation.overlaps(view.generation), context.agrees(placement, about: token) else {
            return context.emit(.answerPeer(.differentView(view.ring.epoch), to: caller))
        }
        let work: Work = Work(
            caller: caller, isCatchingUp: view.isCatchingUp(view.ring.partition(of: token)),
            hasSameMembership: placement.epoch == view.ring.epoch, forgettings: view.standing.forgettings)
        guard let slot = served.insert(work) else { return context.emit(.answerPeer(.busy, to: caller)) }
        let known: KnownCopy? = hash.flatMap { view.knownCopy(withHash: $0, at: token, under: placement, generation) }
        context.emit(.load(CallID(.served, slot), token: token.value, key: key, unless: known))
    }

    private mutating func store(
        _ object: Object, as key: ByteBuffer, _ purpose: StorePurpose, _ generation: ReapGeneration, for caller: Caller,
        _ context: inout ShardContext
    ) {
        let token: Token = context.view.ring.tokenSpace.token(of: key)
        let placement: PlacementView? = if case .write(let placement) = purpose { placement } else { nil }
        // A node that has left may be stopped at any time, and takes its copies with it.
        guard context.view.ownIndex != nil, placement.map({ context.agrees($0, about: token) }) ?? true else {
            return context.emit(.answerPeer(.differentView(context.view.ring.epoch), to: caller))
        }
        guard let slot = served.insert(Work(caller: caller, isClosed: ClosedKeys.contains(key))) else {
            return context.emit(.answerPeer(.busy, to: caller))
        }
        let operation: StoreOperation = .storing(
            object, token: token, key: key, generation: generation, asksForUnseen: placement?.asksForUnseen ?? false)
        context.emit(.store(CallID(.served, slot), operation))
        context.reportIfNotOwner(token)
        if PlantedBug.replicaAnswersBeforeCommit.isPlanted { committed(slot, nil, &context) }
    }

    /// Returns a forwarded write, or rejects it.
    private static func accept(
        _ request: WriteRequest, under placement: PlacementView, _ lease: WriteLease?, of caller: Caller,
        _ context: inout ShardContext
    ) -> Assignment? {
        func reject(_ response: PeerResponse) -> Assignment? {
            context.emit(.answerPeer(response, to: caller))
            return nil
        }
        if context.isStopping, !PlantedBug.stoppingNodeCoordinates.isPlanted { return reject(.busy) }
        let token: Token = context.view.ring.tokenSpace.token(of: request.key)
        guard context.agrees(placement, about: token) else { return reject(.differentView(context.view.ring.epoch)) }
        let deadline: Instant = context.deadline(after: request.options.timeout)
        var latest: Instant = deadline
        if let lease, !PlantedBug.lateWritesAreApplied.isPlanted {
            guard let end = lease.end(bootID: context.configuration.bootID), context.now <= end else {
                return reject(.tooLate(context.time))
            }
            latest = min(end, deadline)
        }
        var plan: ReplicaPlan = context.plan(for: token, isLocal: request.options.writesLocally)
        guard let own = plan.addOwnPosition(down: context.down) else {
            return reject(.differentView(context.view.ring.epoch))
        }
        let put: ReceivedPut = ReceivedPut(
            request, of: caller, token: token, began: context.now, deadline: deadline, latest: latest, isFromPeer: true)
        return Assignment(put: put, plan: plan, own: own)
    }

    // MARK: - The local store

    mutating func loaded(_ slot: SlotID, _ result: Result<Object?, StorageFailure>, _ context: inout ShardContext) {
        guard let work = served.remove(slot) else { return }
        let response: PeerResponse =
            switch result {
            case .success(let copy) where work.vouches(for: copy, forgettings: context.forgettings): .copy(copy)
            case .success(let copy): .nonVotingCopy(copy)
            case .failure(.damaged): .damaged
            case .failure(.busy): .busy
            case .failure: .failed
            }
        context.emit(.answerPeer(response, to: work.caller))
    }

    /// Handles that the index has the copy whose hash the reader has sent.
    mutating func matched(_ slot: SlotID, _ context: inout ShardContext) {
        if let work = served.remove(slot) { context.emit(.answerPeer(.same, to: work.caller)) }
    }

    mutating func prepared(_ slot: SlotID, _ operation: PreparedOperation, _ context: inout ShardContext) {
        switch PreparedCopy(operation) {
        case .stored:
            break
        case .storedButUnseen:
            served.change(slot) { $0.hasUnseen = true }
        case .refused(let refusal):
            guard let work = served.remove(slot) else { return }
            let response: PeerResponse =
                switch refusal {
                case .busy, .suspended: .busy
                case .otherGeneration: .differentView(context.view.ring.epoch)
                case .storage(let failure) where work.isClosed && failure.isLackOfRoom: .lacksRoom
                default: .failed
                }
            context.emit(.answerPeer(response, to: work.caller))
        }
    }

    mutating func committed(_ slot: SlotID, _ failure: StorageFailure?, _ context: inout ShardContext) {
        guard let work = served.remove(slot) else { return }
        // A node to which no client is connected must not delay the writes of others either.
        context.countRequest()
        let isDurable: Bool = context.configuration.isDurable
        let stored: PeerResponse = work.hasUnseen ? .storedButUnseen : .stored(durable: isDurable)
        context.emit(.answerPeer(failure == nil ? stored : .failed, to: work.caller))
    }
}
