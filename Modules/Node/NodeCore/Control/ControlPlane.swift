import Causality
import Coordinator
import Gossip
import Reaping
import ReplicaHandoff
public import Ring
public import StateMachines
public import Storage
import WireFormat

/// The part of a node that knows the members, finds out which of them can be reached, and moves partitions.
///
/// This type only connects smaller state machines. Each makes one kind of decision, which its documentation explains:
///
/// ```
///   peers ──► gossip ─────► Reachability ──┐
///     │                                    ├──► ViewPublisher ──► shards
///     └─────► DurableMembership ──► ring ──┘          │
///               ▲   ▲      ▲                          ▼
///               │   │      └── claim, relinquish ── TransferHost: inbound, hints, outbound, repair, reaper, …
///               │   └── StartupGuard, RollbackDetector: was the disk rolled back?
///               └── UnwrittenCommits, EvictionWatch: changes by operators, and without them
/// ```
/// `ExchangeTable` limits the exchanges of memberships, and `MemberClocks` reads the members' clocks from messages.
/// `TransferPacer` pauses transfers if they delay requests, and `HandoverWatch` delays reaping for former members.
/// `KeyLister` coordinates the listings of clients. `SplitWatch` and `ReapingWatch` look for problems of health.
///
/// The members exchange their memberships, which converge by merging: when a membership changes, when a gossip message
/// has another digest, when two nodes disagree about a partition, and when a member joins or returns. The ring is a
/// function of the membership, so all members get the same ring.
///
/// Use it from one thread at a time. It is a class because the compiler's ownership checks take minutes for a
/// noncopyable struct of this size.
public final class ControlPlane: StateMachine {
    let configuration: ControlConfiguration
    let own: NodeID
    /// The number from which this start counts `StoreSurvey.incidents`.
    let firstIncident: UInt64
    var generator: SeededGenerator
    var gossip: SWIM
    var gossipEffects = Effects<GossipEffect>()
    let transfers: TransferHost
    var pacer: TransferPacer
    var pacerEffects = Effects<TransferPacer.Effect>()
    var waitingRequests: [WaitingRequest] = []
    var lister: KeyLister
    var listerEffects = Effects<KeyLister.Effect>()
    /// The number of scans of keys that the store has not answered yet.
    var runningScans = 0

    var durableMembership: DurableMembership
    var startup = StartupGuard()
    var rollback: RollbackDetector
    var reachability: Reachability
    var publisher: ViewPublisher
    var exchanges = ExchangeTable()
    var unwrittenCommits = UnwrittenCommits()
    var eviction: EvictionWatch
    var clocks: MemberClocks
    var handover = HandoverWatch()
    var splitWatch = SplitWatch()
    var reapingWatch: ReapingWatch

    /// The members with this node's name that were reported.
    var namesakes: Set<NodeID> = []
    /// The unreachable holders without which this node cannot get some of its partitions, in the order of their IDs.
    var awaitedHolders: [NodeID] = []
    /// Members that the gossip has found, and whose records have not arrived. The gossip limits their number.
    var unnamedMembers: [GossipMember] = []
    /// The ID of the other cluster that was reported last, and when to report it again.
    var reportedForeign: (clusterID: UInt64, again: Instant)?
    /// What the store contained at the start, or `nil` before that is known. It stops to say that records may be
    /// missing once all partitions were read from other holders.
    var inventory: StoreInventory?
    /// Whether this node is leaving, or has left and has not reported that yet.
    var isDeparting = false
    /// The number of partitions that this node had when it began to leave, or when it started.
    var partitionsAtDeparture = 0
    /// The members that have on disk that this node has left.
    var departureWitnesses: Set<NodeID> = []
    /// The highest generation that a member has answered with.
    var reportedGeneration = ReapGeneration.first
    var hasStarted = false

    /// Creates the control plane of the node `own`, whose record is in `membership`. It begins with the generation of
    /// `store`, which it does not keep; `nil` stands for a new store.
    public init(
        own: NodeID, membership: Membership, restoredIncarnation: UInt64, store: ObjectReader? = nil,
        configuration: ControlConfiguration, seed: UInt64
    ) {
        self.own = own
        self.configuration = configuration
        var incidents = SeededGenerator(seed: seed &+ 1)
        firstIncident = incidents.next()
        var generator = SeededGenerator(seed: seed)
        let record = membership[own]
        guard let address = record.flatMap({ GossipAddress(host: $0.host, port: $0.port) }) else {
            preconditionFailure("the membership has no record of this node with a valid address")
        }
        gossip = SWIM(
            id: own, address: address,
            cluster: ClusterTag(name: configuration.cluster, clusterID: configuration.ring.clusterID),
            restoredIncarnation: restoredIncarnation, configuration: configuration.gossip, seed: generator.next())
        transfers = TransferHost(
            partitionCount: configuration.ring.partitions, store: store, configuration: configuration,
            generator: &generator)
        pacer = TransferPacer(floor: configuration.transferFloor)
        durableMembership = DurableMembership(membership, retryDelay: configuration.persistRetry)
        rollback = RollbackDetector(correctionInterval: configuration.correctionInterval)
        reachability = Reachability(reconnectTime: configuration.reconnectTime)
        let publisher = ViewPublisher(
            HashRing(membership, configuration: configuration.ring), own: own,
            generation: transfers.generations.generation)
        self.publisher = publisher
        lister = KeyLister(configuration: configuration.listing, view: publisher.latest)
        eviction = EvictionWatch(limit: configuration.evictAfter)
        clocks = MemberClocks(own: own)
        reapingWatch = ReapingWatch(period: configuration.reaping.period)
        self.generator = generator
    }

    /// The earliest deadline of all state machines here. Stored, because the driver reads it more often than it
    /// changes.
    public private(set) var nextDeadline: Instant?

    private var earliestDeadline: Instant? {
        gossip.nextDeadline.orEarlier(transfers.nextDeadline).orEarlier(durableMembership.nextDeadline)
            .orEarlier(startup.nextDeadline).orEarlier(rollback.nextDeadline).orEarlier(reachability.nextDeadline)
            .orEarlier(eviction.nextDeadline).orEarlier(pacer.nextDeadline).orEarlier(lister.nextDeadline)
            .orEarlier(splitWatch.nextDeadline)
    }

    /// Handles one event. O(partitions × members) if it changes the ring.
    public func receive(
        _ event: consuming ControlEvent, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        defer { nextDeadline = earliestDeadline }
        switch consume event {
        case .start(let seeds):
            start(seeds: seeds, at: now, into: &effects)
        case .datagram(let datagram, let address):
            readClock(of: datagram, from: address, at: now, into: &effects)
            watchForSplit(in: datagram, at: now)
            notifyGossip(.received(datagram, from: address), at: now, into: &effects)
        case .pushPullRequested(let state, let id):
            notifyGossip(.pushPullRequested(state, id), at: now, into: &effects)
        case .pushPullAnswered(let state):
            notifyGossip(.pushPullAnswered(state), at: now, into: &effects)
        case .incarnationPersisted(let incarnation):
            notifyGossip(.incarnationPersisted(incarnation), at: now, into: &effects)
        case .incarnationNotPersisted(let incarnation):
            durableMembership.writeFailed(incarnation: incarnation, at: now)
            effects.emit(.observe(.notPersisted))
        case .membershipPersisted:
            membershipPersisted(at: now, into: &effects)
        case .membershipNotPersisted:
            durableMembership.writeFailed(at: now)
            answerUnwrittenCommits(into: &effects)
            effects.emit(.observe(.notPersisted))
        case .exchangeRequested(let exchange, let caller):
            merge(exchange, from: nil, at: now, into: &effects)
            effects.emit(.answerExchange(answer(at: now), caller))
        case .exchangeAnswered(let exchange, let node):
            exchangeAnswered(exchange, by: node, at: now, into: &effects)
        case .exchangeFailed(let node):
            exchanges.end(with: node)
        case .commit(let order, let request):
            commit(order, request: request, into: &effects)
        case .repair(let command):
            broadcast(command, at: now, into: &effects)
        case .list(let request, let number):
            notifyLister(.requested(request, number: number, time: clock.time(at: now)), at: now, into: &effects)
        case .backupRead(let byteCount):
            chargePacer(forBackupOf: byteCount, at: now, into: &effects)
        case .handoffRequested(.inspect(.keys(let scan), let epoch), _, let caller):
            beginScan(scan, under: epoch, for: .peer(caller), at: now, into: &effects)
        case .stored(.listing(let requester), let answer):
            endScan(with: answer, for: requester, at: now, into: &effects)
        case .handoffAnswered(.listing(let requester), let response):
            respond(response, to: requester, at: now, into: &effects)
        case .handoffFailed(.listing(let requester)):
            respond(.failed, to: requester, at: now, into: &effects)
        case .reached(let node):
            reachability.opened(node)
            review(node, at: now, into: &effects)
            reportNamesakes(into: &effects)
            notifyTransfers(.returned(node), at: now, into: &effects)
        case .lost(let node):
            reachability.lost(node, at: now)
            review(node, at: now, into: &effects)
        case .contacted(let node):
            effects.emit(.reconnect(node))
        case .exchangeNeeded(let node):
            exchange(with: node, at: now, into: &effects)
        case .viewAdopted(let epoch):
            adopt(epoch, at: now, into: &effects)
        case .transfer(let event):
            if case .inventory(let inventory) = event { self.inventory = inventory }
            notifyTransfers(event, at: now, into: &effects)
        case .measured(let latencies):
            notifyPacer(.measured(latencies, clusterTime: clock.time(at: now)), at: now, into: &effects)
        case .handoffRequested(let request, let node, let caller):
            serve(request, from: node, caller, at: now, into: &effects)
        case .handoffAnswered(let ticket, let response):
            if case .inspected(.loaded(let entries, _)) = response {
                notifyPacer(.worked(byteCount: entries.storedByteCount), at: now, into: &effects)
            }
            let byteCount = response.transferredByteCount
            deliverResult(of: ticket, at: now, into: &effects) { .answered($0, response, byteCount: byteCount) }
        case .handoffFailed(let ticket):
            deliverResult(of: ticket, at: now, into: &effects) { .failed($0) }
        case .stored(.request(let caller), .inspected(.surveyed(var survey))):
            survey.incidents &+= firstIncident
            effects.emit(.answerHandoff(.inspected(.surveyed(survey)), caller))
        case .stored(.request(let caller), let answer):
            chargePacer(for: answer, .request(caller), at: now, into: &effects)
            effects.emit(.answerHandoff(HandoffResponse(answer), caller))
        case .stored(let ticket, let answer):
            preloadStrays(in: answer, ticket, into: &effects)
            chargePacer(for: answer, ticket, at: now, into: &effects)
            deliverResult(of: ticket, at: now, into: &effects) { .stored($0, answer) }
        }
    }

    /// Handles the deadlines of all state machines here.
    public func expire(at now: Instant, into effects: inout Effects<ControlEffect>) {
        defer { nextDeadline = earliestDeadline }
        durableMembership.expire(at: now, into: &effects)
        if let end = startup.nextDeadline, end <= now {
            stopWaitingWithoutMajority(at: now, into: &effects)
        }
        correctOwnRecord(at: now, into: &effects)
        if reachability.expire(at: now) {
            publish(at: now, into: &effects)
        }
        reportClocks(into: &effects)
        handover.expire(at: now)
        gossip.expire(at: now, into: &gossipEffects)
        carryOutGossip(at: now, into: &effects)
        evictAbsentMembers(at: now, into: &effects)
        pacer.expire(at: now, into: &pacerEffects)
        carryOutPacing(at: now, into: &effects)
        lister.expire(at: now, into: &listerEffects)
        carryOutListing(at: now, into: &effects)
        for kind in TransferKind.allCases {
            for effect in transfers.expire(kind, at: now) {
                carryOut(effect, of: kind, at: now, into: &effects)
            }
            followTransfers(at: now, into: &effects)
        }
        expireWatches(at: now, into: &effects)
        leaveIfHandedOver(into: &effects)
        announceDeparture(at: now, into: &effects)
        if startup.awaitsRecognition { startExchanges(at: now, into: &effects) }
    }
}
