import Causality
import Coordinator
import Hashing
import PlantedBugs
import Ring
import StateMachines
import Storage

/// A read or store that this node performs for a coordinator. The coordinator gets an answer once the local store has
/// completed it.
struct ServedWork {
    let caller: Caller
    /// The dots of the local copy that a write without a context has not seen (``UnseenReports``).
    var unseen: Object?
    /// For a read: whether this node is catching up, and whether the reader has its membership, with all boot IDs.
    var isCatchingUp = false
    var hasSameMembership = true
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

extension RequestShard {
    /// Handles a request of another node: performs it as a replica, or coordinates the write that was forwarded here.
    mutating func servePeer(
        _ request: PeerRequest, for caller: Caller, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        switch request {
        case .read(let key, let placement, let generation, let knownHash):
            serveRead(of: key, under: placement, generation, unless: knownHash, for: caller, at: now, into: &effects)
        case .store(let key, let object, let purpose, let generation):
            serveStore(of: object, key: key, purpose, generation, for: caller, at: now, into: &effects)
        case .coordinate where isStopping && !PlantedBug.stoppingNodeCoordinates.isPlanted:
            effects.emit(.answerPeer(.busy, to: caller))
        case .coordinate(let put, let placement, let lease):
            let token = view.ring.tokenSpace.token(of: put.key)
            guard agrees(placement, about: token) else {
                effects.emit(.answerPeer(.differentView(view.ring.epoch), to: caller))
                return
            }
            if PlantedBug.lateWritesAreApplied.isPlanted {
                coordinateForPeer(put, token: token, for: caller, latest: nil, at: now, into: &effects)
                return
            }
            var latest: Instant?
            if let lease {
                guard let end = lease.end(bootID: configuration.bootID), now <= end else {
                    effects.emit(.answerPeer(.tooLate(time(at: now)), to: caller))
                    return
                }
                latest = end
            }
            coordinateForPeer(put, token: token, for: caller, latest: latest, at: now, into: &effects)
        case .time:
            effects.emit(.answerPeer(.time(time(at: now)), to: caller))
        }
    }

    /// Has the store read the local copy. ``loadedForPeer(_:_:into:)`` answers.
    private mutating func serveRead(
        of key: ByteBuffer, under placement: PlacementView, _ generation: ReapGeneration, unless knownHash: UInt64?,
        for caller: Caller,
        at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        let token: Token = view.ring.tokenSpace.token(of: key)
        // If either node has gone back in time, its copy must not be merged with the other's.
        guard generation.overlaps(view.generation), agrees(placement, about: token) else {
            return effects.emit(.answerPeer(.differentView(view.ring.epoch), to: caller))
        }
        guard let slot = accept(caller, at: now, into: &effects) else { return }
        let isCatchingUp: Bool = view.isCatchingUp(view.ring.partition(of: token))
        let hasSameMembership: Bool = placement.epoch == view.ring.epoch
        served.change(slot) { ($0.isCatchingUp, $0.hasSameMembership) = (isCatchingUp, hasSameMembership) }
        let known: KnownCopy? = knownHash.flatMap {
            view.knownCopy(withHash: $0, at: token, under: placement, generation)
        }
        effects.emit(.load(CallID(.served, slot), token: token.value, key: key, unless: known))
    }

    /// Passes another node's object to the store. ``committedForPeer(_:_:at:into:)`` answers.
    private mutating func serveStore(
        of object: Object, key: ByteBuffer, _ purpose: StorePurpose, _ generation: ReapGeneration, for caller: Caller,
        at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        let token: Token = view.ring.tokenSpace.token(of: key)
        let placement: PlacementView? = if case .write(let placement) = purpose { placement } else { nil }
        // A node that has left may be stopped at any time, and takes its copies with it.
        guard view.ownIndex != nil, placement.map({ agrees($0, about: token) }) ?? true else {
            return effects.emit(.answerPeer(.differentView(view.ring.epoch), to: caller))
        }
        guard let slot = accept(caller, at: now, into: &effects) else { return }
        if ClosedKeys.contains(key) { served.change(slot) { $0.isClosed = true } }
        let operation: StoreOperation = .storing(
            object, token: token, key: key, generation: generation, asksForUnseen: placement?.asksForUnseen ?? false)
        effects.emit(.store(CallID(.served, slot), operation))
        reportIfNotOwner(token, into: &effects)
        if PlantedBug.replicaAnswersBeforeCommit.isPlanted { committedForPeer(slot, nil, at: now, into: &effects) }
    }

    mutating func loadedForPeer(
        _ slot: SlotID, _ result: Result<Object?, StorageFailure>, into effects: inout Effects<RequestEffect>
    ) {
        guard let work = served.remove(slot) else { return }
        switch result {
        case .success(let object):
            let isVouched = work.vouches(for: object, forgettings: forgettings)
            effects.emit(.answerPeer(isVouched ? .copy(object) : .nonVotingCopy(object), to: work.caller))
        case .failure(.damaged): effects.emit(.answerPeer(.damaged, to: work.caller))
        case .failure(.busy): effects.emit(.answerPeer(.busy, to: work.caller))
        case .failure: effects.emit(.answerPeer(.failed, to: work.caller))
        }
    }

    mutating func preparedForPeer(
        _ slot: SlotID, _ operation: PreparedOperation, into effects: inout Effects<RequestEffect>
    ) {
        switch PreparedCopy(operation) {
        case .stored:
            break
        case .storedButUnseen(let unseen):
            served.change(slot) { $0.unseen = unseen }
        case .refused(let refusal):
            guard let work = served.remove(slot) else { return }
            let response: PeerResponse =
                switch refusal {
                case .busy, .suspended: .busy
                case .otherGeneration: .differentView(view.ring.epoch)
                case .storage(let failure) where work.isClosed && failure.isLackOfRoom: .lacksRoom
                default: .failed
                }
            effects.emit(.answerPeer(response, to: work.caller))
        }
    }

    mutating func committedForPeer(
        _ slot: SlotID, _ failure: StorageFailure?, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        guard let work = served.remove(slot) else { return }
        // A node to which no client is connected must not delay the writes of others either.
        busyReporter.countRequest(at: now, into: &effects)
        let stored: PeerResponse =
            work.unseen.map { .storedButUnseen($0) } ?? .stored(durable: configuration.isDurable)
        effects.emit(.answerPeer(failure == nil ? stored : .failed, to: work.caller))
    }

    /// Coordinates a write that another node has forwarded to this one.
    private mutating func coordinateForPeer(
        _ request: WriteRequest, token: Token, for caller: Caller, latest: Instant?, at now: Instant,
        into effects: inout Effects<RequestEffect>
    ) {
        var plan = ReplicaPlan(view: view, token: token, down: down)
        guard let own = plan.addOwnPosition(down: down) else {
            effects.emit(.answerPeer(.differentView(view.ring.epoch), to: caller))
            return
        }
        let timeout = min(max(request.options.timeout ?? configuration.timeout, 1_000_000), configuration.timeoutLimit)
        let deadline = now.advanced(byNanoseconds: timeout)
        let put = ReceivedPut(
            request: request, caller: caller, token: token, began: now, deadline: deadline,
            latest: min(latest ?? deadline, deadline), isFromPeer: true)
        coordinate(put, plan, as: own, at: now, into: &effects)
    }

    /// The node's time, for nodes that forward writes to it.
    func time(at now: Instant) -> NodeTime {
        NodeTime(bootID: configuration.bootID, instant: now)
    }

    private mutating func accept(_ caller: Caller, at now: Instant, into effects: inout Effects<RequestEffect>)
        -> SlotID?
    {
        guard let slot = served.insert(ServedWork(caller: caller, forgettings: view.standing.forgettings)) else {
            effects.emit(.answerPeer(.busy, to: caller))
            return nil
        }
        return slot
    }
}

extension StoreOperation {
    /// Returns the operation with which a replica stores another node's object: its stage of a write without a context,
    /// which reports what that write has not seen, or else a merge.
    static func storing(
        _ object: Object, token: Token, key: ByteBuffer, generation: ReapGeneration, asksForUnseen: Bool
    ) -> StoreOperation {
        asksForUnseen
            ? .write(ClientWrite(replicating: object, token: token.value, key: key, generation: generation))
            : .merge(token: token.value, key: key, object: object, generation: generation)
    }
}
