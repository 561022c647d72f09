import Causality
import Coordinator
import Hashing
import PlantedBugs
import Ring
import StateMachines

/// A put that the receiving owner coordinates *out of turn*, although another is first (<doc:FollowingARequest>).
///
/// The first owner checks conditions against its own copy, and its next write has to replace the put. So the response
/// also waits until that owner has the put:
///
/// ```
///   sent ── it answers ─────────────────────────────────────────────────► go on
///     └──── the others have: ask for its time ── that follows the put ──► go on
///                                   └────────── it is silent ───────────► go on, and avoid it
/// ```
extension RequestShard {
    /// The time beyond its round trip before which the first owner is not asked, in nanoseconds.
    private static let slowness: Int64 = 5_000_000
    /// The writes in progress from which all puts keep their turn for a while. Forwards then share their system calls,
    /// and save more than they cost: a replica has to read its copy before each write of a key that it has coordinated.
    static let crowd: Int = 64

    /// Returns whether this node coordinates a write of its client in place of the owner at `first`.
    mutating func goesOutOfTurn(
        _ request: WriteRequest, token: Token, under plan: ReplicaPlan, before first: Int, at now: Instant
    ) -> Bool {
        guard configuration.takesShortPaths, view.takesShortestWays, let own = plan.ownPosition, own != first,
            plan.map.owners == plan.map.holders, (plan.map.owners - plan.passedOver - plan.far).contains(own),
            !isStopping, !view.isCatchingUp(plan.partition), case .plain(let put) = request,
            put.seeing == .everythingHere, put.precondition == .none, put.content != .tombstone,
            !ClosedKeys.contains(put.key)
        else { return false }
        // Only a majority is sure to report the writes that this node has missed.
        let owners: Int = plan.map.owners.count
        guard 2 * (put.options.write ?? configuration.write).resolved(owners: owners) > owners else { return false }
        // Between distant replicas, writes pile up while they wait for the network, and a forward doubles that wait.
        if puts.count + forwards.count >= Self.crowd, plan.roundTrip(to: [first]) == 0 {
            orderedKeys.insertAll(at: now)
        }
        return !orderedKeys.renew(token, at: now)
    }

    /// Lets a put wait for the first owner, and returns the time of its alarm.
    func awaitFirstOwner(_ work: inout PutWork, at now: Instant) -> Instant? {
        guard let first = chooseCoordinator(of: &work.plan, besides: [], isSloppy: false, at: now), first != work.own,
            !PlantedBug.putPassesFirstOwner.isPlanted
        else { return nil }
        work.coordination.awaited = first
        return now.advanced(byNanoseconds: Self.slowness + work.plan.roundTrip(to: PositionSet(first)) / 4 * 5)
    }

    /// Handles an alarm of a put, and returns the time of its next one if it still waits for the first owner.
    mutating func watchFirstOwner(of slot: SlotID, at now: Instant, into effects: inout Effects<RequestEffect>)
        -> Instant?
    {
        guard let work = puts[slot], work.coordination.isAwaiting, let first = work.coordination.awaited else {
            return nil
        }
        if let end = work.firstOwnerPatience {
            guard end <= now else { return end }
            clocks.markSilent(work.plan.node(at: first), at: now)
            applyPutStep(puts.change(slot) { $0.coordination.stopAwaiting() }, of: slot, at: now, into: &effects)
            return nil
        }
        // While the others are as slow, a question would only add to the load.
        guard work.coordination.hasCounts else {
            return now.advanced(byNanoseconds: max(work.put.began.nanoseconds(to: now), Self.slowness))
        }
        let patience: Int64 = configuration.coordinatorPatience.lowerBound + work.plan.roundTrip(to: [first])
        let end: Instant = now.advanced(byNanoseconds: patience)
        puts.change(slot) { $0.firstOwnerPatience = end }
        effects.emit(.send(.time, to: work.plan.node(at: first), call: CallID(.puts, slot, position: first)))
        return end
    }

    /// Handles the time of a first owner, which may arrive after the put has ended.
    mutating func firstOwnerRuns(
        _ time: NodeTime, _ call: CallID, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        clocks.record(time) { node in view.ring.index(of: node).map { view.ring.members[Int($0)].bootID } }
        guard puts.read(call.slot, { $0.coordination.awaited }) == call.position else { return }
        applyPutStep(puts.change(call.slot) { $0.coordination.stopAwaiting() }, of: call.slot, at: now, into: &effects)
    }
}
