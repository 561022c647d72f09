import Causality
import Coordinator
import Gossip
import NodeRequests
import ReplicaSync
import Ring
import StateMachines
import Storage

/// The part of a node that knows the members, finds out which of them can be reached, and moves partitions.
///
/// This type passes each event to the part whose job it is, and then does what follows from several of them (`settle`).
/// A part calls only parts below it, and all of them share the `ClusterState`:
///
/// ```
///   MembershipSync   start, exchanges, the membership file      Departure   when this node has left
///         │
///      Liveness      gossip and connections
///         │
///    Publication     views                  PeerResponder, GenerationFollower   what other nodes ask and report
///         │                                       │
///         ├───────────────────────────────────────┤
///         ▼                                       ▼
///   BackgroundWork   runs the TransferMachines    ListingService
///
///   ReapResponder, Commits, Eviction, LossConsent, RollbackRecovery, MemberNotices, SickWatch
/// ```
/// Use it from one thread at a time.
package final class ControlPlane: StateMachine {
    let cluster: ClusterState
    let background: BackgroundWork
    let reapResponder: ReapResponder
    let eviction: Eviction
    let notices: MemberNotices
    private(set) var departure = Departure()
    private(set) var reapingWatch: ReapingWatch
    private let sync: MembershipSync
    private let liveness: Liveness
    private let publication: Publication
    private let responder: PeerResponder
    private let listing: ListingService
    private let commits: Commits
    private let rollback: RollbackRecovery
    private let sickness: SickWatch

    /// The earliest deadline of all state machines here. Stored, because the driver reads it more often than it
    /// changes.
    package private(set) var nextDeadline: Instant?

    /// Creates the control plane of the node `own`, whose record is in `membership`. It begins with the generation of
    /// `store`, which it does not keep; `nil` stands for a new store.
    package init(
        own: NodeID, membership: Membership, restoredIncarnation: UInt64, store: ObjectReader? = nil,
        configuration: ControlConfiguration, seed: UInt64
    ) {
        guard let address = membership[own].flatMap({ GossipAddress(host: $0.host, port: $0.port) }) else {
            preconditionFailure("the membership has no record of this node with a valid address")
        }
        var generator = SeededGenerator(seed: seed)
        let gossip = SWIM(
            id: own, address: address, cluster: configuration.clusterTag, restoredIncarnation: restoredIncarnation,
            configuration: configuration.gossip, seed: generator.next())
        let machines = TransferMachines(
            partitionCount: configuration.ring.partitions, store: store, configuration: configuration,
            generator: &generator)
        let publisher = ViewPublisher(
            HashRing(membership, configuration: configuration.ring), own: own,
            generation: machines.generations.generation, standing: machines.standing)
        cluster = ClusterState(
            membership, gossip: gossip, publisher: publisher, configuration: configuration, generator: generator)

        commits = Commits(cluster)
        eviction = Eviction(cluster)
        rollback = RollbackRecovery(cluster, machines: machines)
        notices = MemberNotices(cluster)
        sickness = SickWatch(cluster)
        listing = ListingService(cluster)
        reapingWatch = ReapingWatch(period: configuration.reaping.period)
        reapResponder = ReapResponder(cluster, seed: seed &+ 1)
        background = BackgroundWork(cluster, machines: machines, reapResponder: reapResponder, rollback: rollback)
        if configuration.whenFull == .expireEarly { background.earlyExpiry = HostedExpiry(seed: seed &+ 2) }
        responder = PeerResponder(
            cluster: cluster, background: background, reapResponder: reapResponder, listing: listing)
        publication = Publication(
            cluster: cluster, background: background, listing: listing, eviction: eviction, notices: notices,
            sickness: sickness)
        liveness = Liveness(
            cluster, publication: publication, background: background, rollback: rollback, notices: notices)
        sync = MembershipSync(
            cluster: cluster, liveness: liveness, publication: publication, background: background,
            generations: GenerationFollower(cluster, background: background), rollback: rollback, commits: commits,
            notices: notices, sickness: sickness)
    }

    /// Sets this node's wall clock, in milliseconds since 1970. The driver calls this before each event.
    package func set(wall: UInt64, at now: Instant) {
        cluster.clocks.clock.set(wall: wall, at: now)
    }

    /// Sets how long this node's disk takes. The driver calls this before each event.
    package func set(disk reading: DiskMeter.Reading) { sickness.check.disk = reading }

    /// Handles one event. O(partitions × members) if it changes the ring.
    package func receive(
        _ event: consuming ControlEvent, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        switch consume event {
        case .start(let seeds):
            guard !cluster.startup.hasStarted else { return }
            eviction.watch.schedule(after: now)
            sync.start(seeds: seeds, at: now, into: &effects)
        case .datagram(let datagram, let address):
            liveness.receive(datagram, from: address, at: now, into: &effects)
        case .pushPullRequested(let state, let id):
            liveness.notifyGossip(.pushPullRequested(state, id), at: now, into: &effects)
        case .pushPullAnswered(let state):
            liveness.notifyGossip(.pushPullAnswered(state), at: now, into: &effects)
        case .incarnationPersisted(let incarnation):
            liveness.notifyGossip(.incarnationPersisted(incarnation), at: now, into: &effects)
        case .incarnationNotPersisted(let incarnation):
            cluster.durable.writeFailed(incarnation: incarnation, at: now)
            effects.emit(.observe(.notPersisted))
        case .reached(let node):
            liveness.reached(node, at: now, into: &effects)
        case .lost(let node):
            eviction.limits[node] = nil
            liveness.lost(node, at: now, into: &effects)
        case .contacted(let node):
            effects.emit(.reconnect(node))

        case .membershipPersisted:
            sync.persisted(at: now, into: &effects)
        case .membershipNotPersisted:
            cluster.durable.writeFailed(at: now)
            commits.answerUnwritten(into: &effects)
            effects.emit(.observe(.notPersisted))
        case .exchangeNeeded(let node):
            cluster.exchange(with: node, at: now, into: &effects)
        case .exchangeRequested(let exchange, let caller):
            sync.exchangeRequested(exchange, by: caller, at: now, into: &effects)
        case .exchangeAnswered(let exchange, let node):
            if sync.exchangeAnswered(exchange, by: node, at: now, into: &effects), let record = cluster.ownRecord {
                eviction.limits[node] = exchange.evictionSeconds.map(Int64.init) ?? .max
                departure.heard(exchange.membership, from: node, about: record)
            }
        case .exchangeFailed(let node):
            cluster.exchanges.end(with: node)
        case .viewAdopted(let epoch):
            publication.adopt(epoch, at: now, into: &effects)

        case .commit(let order, let request):
            commits.commit(order, request: request, into: &effects)
        case .repair(let command):
            background.broadcast(command, at: now, into: &effects)

        case .list(let request, let number):
            listing.notify(.requested(request, number: number, time: clock.time(at: now)), at: now, into: &effects)
        case .handoffAnswered(.listing(let requester), let response):
            listing.pass(KeyScan.reply(in: response), to: requester, at: now, into: &effects)
        case .handoffFailed(.listing(let requester)):
            listing.pass(.failed, to: requester, at: now, into: &effects)
        case .stored(.listing(let requester), let answer):
            listing.endScan(with: KeyScan.reply(ofStore: answer).answer, for: requester, at: now, into: &effects)

        case .transfer(let event):
            background.notify(event, at: now, into: &effects)
        case .handoffAnswered(.transfer(let kind, let ticket), let response):
            background.peerAnswered(response, kind, ticket, at: now, into: &effects)
        case .handoffFailed(.transfer(let kind, let ticket)):
            background.notify(.failed(ticket), kind, at: now, into: &effects)
        case .stored(.transfer(let kind, let ticket), let answer):
            background.storeAnswered(answer, kind, ticket, at: now, into: &effects)
        case .requestsServed:
            background.pacing.cycle.noteRequests(at: now)
        case .backupRead:
            background.endStep(at: now, into: &effects)

        case .handoffRequested(let request, let node, let caller):
            responder.serve(request, from: node, caller, at: now, into: &effects)
        case .stored(.request(let caller), let answer):
            responder.respond(with: answer, to: caller, at: now, into: &effects)
        case .handoffAnswered(.request, _), .handoffFailed(.request):
            break  // Only tasks of the store have such a ticket.
        }
        settle(at: now, into: &effects)
    }

    /// Handles that the store has forgotten copies this often since it was opened. The node catches up with the other
    /// holders before its votes count again.
    package func storeHasForgotten(_ count: UInt64, at now: Instant, into effects: inout Effects<ControlEffect>) {
        background.storeHasForgotten(count, at: now, into: &effects)
        settle(at: now, into: &effects)
    }

    /// Moves the cluster to a later role, which the view shows once it is on disk. It does nothing while the node may
    /// not know the members.
    package func advance(to role: ClusterRole, at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard !cluster.startup.awaitsPeers else { return }
        cluster.durable.advance(to: role)
        cluster.durable.write(into: &effects)
        settle(at: now, into: &effects)
    }

    /// Handles the membership of a node that has probed this node's address for the member `target`.
    /// `isRestart` tells whether this node has started with the data of a member.
    package func noteCall(
        of target: NodeID, in exchange: MembershipExchange, isRestart: Bool, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) {
        guard exchange.configuration != cluster.configuration.ring, !exchange.membership.records.isEmpty else { return }
        cluster.foreignClaim.noteCall(
            of: target, in: exchange.membership, own: cluster.membership, restarted: isRestart ? cluster.own : nil,
            at: now)
        settle(at: now, into: &effects)
    }

    /// What another cluster expects of this node. A driver sets the claim of the last run before the start.
    package var foreignClaim: ForeignClaim {
        get { cluster.foreignClaim }
        set { cluster.foreignClaim = newValue }
    }

    /// Pings a member of which gossip has not heard since this node's start, so that a node which has taken its address
    /// learns of this cluster. The driver calls this once a second.
    package func callAbsentMember(at now: Instant, into effects: inout Effects<ControlEffect>) {
        liveness.pingAbsentMember(at: now, into: &effects)
    }

    /// Carries out an operator's word about lost data. Returns what the control plane knows of the loss, and whether
    /// the driver has to drop the damaged keys of the store that `reader` reads.
    package func handle(
        loss action: StoreLoss.Action, of reader: ObjectReader, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) -> (loss: StoreLoss, dropsKeys: Bool) {
        let consent: LossConsent = LossConsent(cluster: cluster, background: background, condition: condition)
        if action == .acceptPartitions { consent.acceptPartitions(into: &effects) }
        let dropsKeys: Bool = action == .acceptRecords && consent.acceptRecords(of: reader, at: now, into: &effects)
        settle(at: now, into: &effects)
        return (consent.loss(of: reader), dropsKeys)
    }

    /// What makes room in the store; `nil` unless the node expires values early.
    package var earlyExpiry: HostedExpiry? { background.earlyExpiry }

    /// Handles the result of a task of ``earlyExpiry``.
    package func receive(expiry event: EarlyExpiry.Event, at now: Instant, into effects: inout Effects<ControlEffect>) {
        earlyExpiry?.suspend(view.ring.role == .standby)
        earlyExpiry?.receive(event, at: now, into: &effects)
        settle(at: now, into: &effects)
    }

    /// Handles the deadlines of all state machines here.
    package func expire(at now: Instant, into effects: inout Effects<ControlEffect>) {
        sickness.expire(at: now, into: &effects)
        cluster.foreignClaim.expire(at: now)
        sync.expire(at: now, into: &effects)
        liveness.expire(at: now, into: &effects)
        eviction.expire(at: now, into: &effects)
        responder.expire(at: now, into: &effects)
        listing.expire(at: now, into: &effects)
        reapResponder.handover.expire(at: now)
        background.expire(at: now, into: &effects)
        reapingWatch.watch(background.machines, in: cluster, at: now)
        liveness.pingRemovedMembers(at: now, into: &effects)
        if departure.needsWitnesses(in: view.ring) { cluster.startExchanges(at: now, into: &effects) }
        if cluster.startup.awaitsRecognition { cluster.startExchanges(at: now, into: &effects) }
        settle(at: now, into: &effects)
    }

    /// Ends each event and each timeout: does what follows from the state of several parts, whichever has changed it.
    private func settle(at now: Instant, into effects: inout Effects<ControlEffect>) {
        responder.beginDueSteps(at: now, into: &effects)
        if view.generation != background.machines.generations.generation || view.sick != sickness.list {
            publication.publish(at: now, into: &effects)
        }
        // The view says for which partitions the node is catching up, and a new one can end that for further ones.
        while cluster.startup.hasStarted, view.standing != background.machines.standing {
            publication.publish(at: now, into: &effects)
        }
        finishJoinIfComplete(into: &effects)
        acceptWritesIfSafe(into: &effects)
        if !cluster.startup.hasCaughtUp, background.machines.catchUp.expected.isEmpty { cluster.startup.caughtUp() }
        background.machines.compareWithReturnedMembers(at: now)
        advanceDeparture(into: &effects)
        nextDeadline = cluster.nextDeadline.orEarlier(background.machines.nextDeadline).orEarlier(rollback.nextDeadline)
            .orEarlier(eviction.watch.nextDeadline).orEarlier(pauseEnd).orEarlier(listing.nextDeadline)
            .orEarlier(earlyExpiry?.machine.nextDeadline).orEarlier(sickness.nextDeadline)
    }

    /// Changes this node's state from `joining` to `up` if it holds all partitions that it owns.
    private func finishJoinIfComplete(into effects: inout Effects<ControlEffect>) {
        guard cluster.startup.hasStarted, !cluster.startup.awaitsPeers, cluster.ownRecord?.effectiveState == .joining,
            let record = cluster.merged[cluster.own], record.effectiveState == .joining
        else { return }
        let owned: PartitionSet = cluster.published.owned
        // A node with a small weight may own none. Then no transfer has shown that a member knows it.
        let isComplete: Bool =
            owned.isEmpty ? !cluster.startup.awaitsRecognition : owned.allSatisfy(record.holdings.contains)
        if isComplete { cluster.amendOwnRecord(into: &effects) { $0.state = .up } }
    }

    /// Ends the start. A write must not overtake what the peers have sent: a membership, or a generation that suspends
    /// the store.
    private func acceptWritesIfSafe(into effects: inout Effects<ControlEffect>) {
        let isAdopted: Bool =
            cluster.publisher.isAdopted && cluster.durable.isOnDisk && !background.machines.generations.isSuspensionDue
        if cluster.startup.finish(isEverythingAdopted: isAdopted) { effects.emit(.acceptWrites) }
    }

    private func advanceDeparture(into effects: inout Effects<ControlEffect>) {
        guard cluster.startup.hasStarted, let record = cluster.ownRecord else { return }
        let (awaitsPeers, background): (Bool, BackgroundWork) = (cluster.startup.awaitsPeers, background)
        switch departure.advance(record, in: view.ring, remains: awaitsPeers ? .unknown : background.remains) {
        case .leaveRing: cluster.amendOwnRecord(into: &effects) { $0.state = .left }
        case .report: effects.emit(.observe(.left))
        case nil: break
        }
    }
}
