import Causality
import Coordinator
import Hashing
import PlantedBugs
import Ring
import StateMachines

/// Work that one part of a shard passes to another. The shard begins it as soon as the first part has returned.
enum Referral {
    /// Choose a coordinator for a write, under the current view.
    case route(ReceivedPut)
    case coordinate(Assignment)
    /// Look for another coordinator, because this node has rejected the write without any effect.
    case coordinateElsewhere(Assignment, RequestFailure)
    case read(Read)
    /// Go on with a put after its first read.
    case informed(SlotID, FirstRead.Result)
    /// Retry a put whose local copy is damaged, with what the other replicas have, or the reason why too few answered.
    case recovered(SlotID, Object?, RequestFailure?)
    /// Fail such a put, because its read could not begin.
    case notRecovered(SlotID, RequestFailure)
}

/// What the parts of a shard share while it handles a batch of events, and where their effects go.
struct ShardContext: ~Copyable {
    let configuration: ShardConfiguration
    var view: ClusterView
    var down: DownNodes
    let now: Instant
    /// The store's count at its last read. If the view's is lower, the copy is unvouched.
    let forgettings: UInt64
    let isStopping: Bool
    var busyReporter: BusyReporter
    var effects: Effects<RequestEffect>
    var referrals: [Referral] = []

    /// The node's time, for nodes that forward writes to it.
    var time: NodeTime { NodeTime(bootID: configuration.bootID, instant: now) }
    var busy: RequestFailure { .busy(retryAfterMilliseconds: configuration.retryAfterMilliseconds) }

    mutating func emit(_ effect: consuming RequestEffect) { effects.emit(effect) }

    mutating func refer(_ referral: Referral) { referrals.append(referral) }

    func plan(for token: Token, isLocal: Bool) -> ReplicaPlan {
        ReplicaPlan(view: view, token: token, down: down, isLocal: isLocal)
    }

    func plan(for put: ReceivedPut) -> ReplicaPlan { plan(for: put.token, isLocal: put.options.writesLocally) }

    /// Returns whether a client's key has a valid length. If not, fails its request.
    mutating func admit(_ key: ByteBuffer, of caller: Caller) -> Bool {
        if (1...RequestLimits.keyBytes).contains(key.readableBytes) { return true }
        let failure: RequestFailure =
            key.readableBytes == 0 ? .invalid("the key is empty") : .tooLarge(limit: RequestLimits.keyBytes)
        emit(.reply(.failed(failure), to: caller))
        return false
    }

    // MARK: - Times

    /// Returns the deadline of a request that arrives now.
    func deadline(after timeout: Int64?) -> Instant {
        now.advanced(byNanoseconds: min(max(timeout ?? configuration.timeout, 1_000_000), configuration.timeoutLimit))
    }

    /// Returns when fallbacks take the places of replicas that are asked now, and stay silent.
    func fallbackTime(before deadline: Instant) -> Instant {
        min(deadline, now.advanced(byNanoseconds: configuration.fallbackDelay))
    }

    /// Returns when to try a request again. The delay is at least the time that the request has taken so far, so that a
    /// lasting obstacle costs only a few attempts.
    func retryTime(of began: Instant, before deadline: Instant) -> Instant {
        min(deadline, now.advanced(byNanoseconds: max(configuration.retryDelay, began.nanoseconds(to: now))))
    }

    // MARK: - Views

    /// Returns whether the sender of a request and this node have the same view of the token's partition.
    func agrees(_ placement: PlacementView, about token: Token) -> Bool {
        if PlantedBug.staleRingIsAccepted.isPlanted { return true }
        return placement.fingerprint == view.ring.replicas(of: view.ring.partition(of: token)).fingerprint
    }

    /// Has the control plane exchange memberships with a node that has a different view.
    mutating func disagree(with node: NodeID) {
        emit(.observe(.disagreed))
        emit(.exchangeNeeded(with: node))
    }

    /// Tells the control plane that a copy was just stored here, if this node does not own the partition, because the
    /// owners may need it. This depends on the current view rather than on that of the request: a request that began
    /// earlier may store its copy after this node has transferred the partition.
    mutating func reportIfNotOwner(_ token: Token) {
        let partition: PartitionID = view.ring.partition(of: token)
        if let own = view.ownIndex, view.ring.replicas(of: partition).isOwner(own) { return }
        emit(.transferNeeded(.storedWithoutOwning(partition)))
    }

    // MARK: - Responses

    /// Counts a request that was served, for which transfers pause.
    mutating func countRequest() { busyReporter.countRequest(at: now, into: &effects) }

    /// Sends a client the response to its read.
    mutating func reply(_ response: consuming KeyResponse, toReader caller: Caller) {
        if case .failed = response {} else { countRequest() }
        emit(.reply(response, to: caller))
    }

    /// Sends the outcome of a write to its sender: to the client, or to the node that forwarded the write.
    mutating func reply(_ response: KeyResponse, to put: ReceivedPut) {
        if put.isFromPeer {
            emit(.answerPeer(.coordinated(response, at: time), to: put.caller))
        } else {
            emit(.reply(put.addingLocalWrites(to: response), to: put.caller))
        }
    }

    mutating func fail(_ put: ReceivedPut, with failure: RequestFailure) { reply(.failed(failure), to: put) }
}
