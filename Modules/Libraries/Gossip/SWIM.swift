import PlantedBugs
import StateMachines

/// A member of a group: SWIM with Lifeguard's extensions, as a pure state machine that finds the other members and
/// detects their failures.
///
/// In each period a member probes one other. If there is no reply, it asks helpers to probe; then it suspects the
/// member, and finally considers it unreachable. Updates are piggybacked on these datagrams, so a member's load does
/// not depend on the size of the group. When a member joins, and every half minute, two members exchange their full
/// states over a reliable channel.
///
/// The application observes changes through ``GossipEffect/observe(_:)``, can read ``members`` at any time, and can
/// attach up to 512 bytes of metadata to its own member. An unreachable member stays known and is probed until it
/// leaves or the application declares that it will not return.
public struct SWIM: StateMachine {
    /// An event that the state machine handles.
    public typealias Event = GossipEvent
    /// An action that the state machine requests.
    public typealias Effect = GossipEffect

    enum Phase {
        /// Not joined yet.
        case idle
        /// Waits until its first incarnation is on disk, and publishes nothing before (memberlist#180).
        case starting
        case running
        /// Announces that it leaves.
        case leaving
        case left
    }

    let configuration: GossipConfiguration
    let timing: GossipTiming
    let cluster: ClusterTag
    var generator: SeededGenerator
    var phase = Phase.idle

    /// This member's own record; not published before ``GossipObservation/started(incarnation:)``.
    public internal(set) var own: GossipMember
    /// The status and metadata to publish with the next incarnation.
    var next: (status: GossipMember.Status, metadata: ByteBuffer)
    var incarnations: IncarnationReserve
    /// Whether the next incarnation refutes a suspicion.
    var isRefuting = false
    var digest: UInt64 = 0

    var table: MemberTable
    /// The members that are alive or suspect.
    var rotation = ProbeRotation()
    /// The unreachable members.
    var lost = ProbeRotation()
    var queue = UpdateQueue()
    var health: LocalHealth

    var deadlines = DeadlineQueue()
    var flights: FlightTable
    /// The probe of this period.
    var probe: SlotID?
    var periods = 0

    var seeds: [GossipAddress] = []
    /// The index of the seed that was asked last.
    var seedPosition = -1
    /// The address of a member that may know members we do not; the next push-pull goes to it.
    var pushPullCandidate: GossipAddress?

    /// The maximum number of seeds; more are ignored.
    public static let seedLimit = 64

    /// Creates a member that does nothing before ``GossipEvent/join(seeds:)``.
    ///
    /// - Parameters:
    ///   - id: The identity of this member, never shared with another.
    ///   - address: The address at which others reach it.
    ///   - metadata: The application's bytes; must not exceed ``GossipMember/metadataByteLimit``.
    ///   - cluster: The tag of the cluster.
    ///   - restoredIncarnation: The highest value that earlier starts were asked to persist; 0 on the first start. If
    ///     it is lost, the member reports ``GossipObservation/metNewerSelf(_:)`` when it receives its earlier record.
    ///   - configuration: The parameters; must not have a ``GossipConfiguration/flaw``.
    ///   - seed: The seed of the random number generator, on which all randomness depends.
    public init(
        id: NodeID, address: GossipAddress, metadata: ByteBuffer = ByteBuffer(), cluster: ClusterTag,
        restoredIncarnation: UInt64 = 0, configuration: GossipConfiguration = GossipConfiguration(), seed: UInt64
    ) {
        let flaw = configuration.flaw
        precondition(flaw == nil, "invalid gossip configuration: \(flaw ?? "")")
        precondition(
            metadata.readableBytes <= GossipMember.metadataByteLimit,
            "\(metadata.readableBytes) bytes of metadata exceed the limit of \(GossipMember.metadataByteLimit)")
        self.configuration = configuration
        self.cluster = cluster
        timing = GossipTiming(configuration)
        generator = SeededGenerator(seed: seed)
        own = GossipMember(
            id: id, address: address, incarnation: min(restoredIncarnation, GossipMember.incarnationLimit),
            status: .alive, checkedMetadata: metadata)
        if PlantedBug.incarnationIsForgotten.isPlanted { own.incarnation = 0 }
        next = (.alive, metadata)
        incarnations = IncarnationReserve(restored: own.incarnation)
        table = MemberTable(capacity: configuration.memberLimit)
        health = LocalHealth(isEnabled: configuration.localHealth)
        flights = FlightTable(relayLimit: configuration.relayLimit, salt: generator.next())
    }

    /// Whether this member probes and replies: from ``GossipObservation/started(incarnation:)`` to
    /// ``GossipObservation/departed``.
    public var isTakingPart: Bool { phase == .running || phase == .leaving }

    /// All other known members, including those that left recently, sorted by identity. O(n log n).
    public var members: [GossipMember] {
        table.entries.compactMap { $0?.member }.sorted { $0.id < $1.id }
    }

    /// Returns the record of a member, if it is known; also of this one. O(1).
    public func member(_ id: NodeID) -> GossipMember? {
        id == own.id ? own : table[id]?.member
    }

    /// Returns the status of another member, if it is known. O(1), without copying the record.
    public func status(of id: NodeID) -> GossipMember.Status? { table.status(of: id) }

    /// Returns the last published address of another member, if it is known. O(1).
    public func address(of id: NodeID) -> GossipAddress? { table.address(of: id) }

    /// Lifeguard's local health score: 0 is healthy, 8 is the worst.
    public var healthScore: Int { health.score }

    /// When the next timer is due. O(1).
    public var nextDeadline: Instant? { deadlines.earliest }

    /// Handles an event in O(updates · members) time, since lists are searched linearly.
    public mutating func receive(
        _ event: consuming GossipEvent, at now: Instant, into effects: inout Effects<GossipEffect>
    ) {
        compensateForPause(at: now, into: &effects)
        switch consume event {
        case .join(let seeds):
            join(seeds, at: now, into: &effects)
        case .incarnationPersisted(let ceiling):
            incarnations.persisted(ceiling)
            raiseIfReady(at: now, into: &effects)
        case .received(let datagram, let from):
            receive(datagram, from: from, at: now, into: &effects)
        case .pushPullRequested(let state, let id):
            answer(state, id, at: now, into: &effects)
        case .pushPullAnswered(let state):
            take(state, at: now, into: &effects)
        case .callAnswered(let id, let address):
            callAnswered(by: id, at: address)
        case .metadataChanged(let metadata):
            change(metadata, at: now, into: &effects)
        case .digestChanged(let digest):
            self.digest = digest
        case .forget(let id):
            forget(id, at: now, into: &effects)
        case .leave:
            leave(at: now, into: &effects)
        }
        startUpdateTimer(at: now)
    }

    /// Handles every timer that is due.
    public mutating func expire(at now: Instant, into effects: inout Effects<GossipEffect>) {
        compensateForPause(at: now, into: &effects)
        while let name = deadlines.popExpired(at: now) {
            switch GossipTimer(name: name, flightCapacity: flights.capacity) {
            case .period: beginPeriod(at: now, into: &effects)
            case .updates: sendUpdates(at: now, into: &effects)
            case .pushPull: pushPull(at: now, into: &effects)
            case .departure: depart(into: &effects)
            case .flight(let index): handleFlightTimeout(index, at: now, into: &effects)
            case .suspicion(let index): suspicionIsOver(index, at: now, into: &effects)
            }
        }
        startUpdateTimer(at: now)
    }

    /// Detects that the process was paused: replies may then be unread in the socket, so every timer is extended by the
    /// length of the pause and one probe timeout before any member is suspected.
    private mutating func compensateForPause(at now: Instant, into effects: inout Effects<GossipEffect>) {
        guard let tolerance = timing.pauseTolerance, let due = deadlines.earliest else { return }
        let late = due.nanoseconds(to: now)
        guard late > tolerance else { return }
        let delta = late + timing.probeTimeout
        let timers: [GossipTimer] = [.period, .updates, .pushPull, .departure] + flights.indices.map { .flight($0) }
        for timer in timers {
            let name = timer.name(flightCapacity: flights.capacity)
            if let deadline = deadlines.deadline(of: name) {
                deadlines.set(deadline.advanced(byNanoseconds: delta), for: name)
            }
        }
        for index in table.entries.indices {
            let deadline = table.update(index) { entry in
                entry.suspicion?.shift(byNanoseconds: delta)
                return entry.suspicion?.deadline
            }
            if let deadline = deadline ?? nil {
                setDeadline(deadline, for: .suspicion(index))
            }
        }
        effects.emit(.observe(.wokeLate(by: .nanoseconds(late))))
        addToHealth(1, into: &effects)
    }
}

extension SWIM {
    mutating func setDeadline(_ deadline: Instant, for timer: GossipTimer) {
        deadlines.set(deadline, for: timer.name(flightCapacity: flights.capacity))
    }

    mutating func removeDeadline(for timer: GossipTimer) {
        deadlines.remove(timer.name(flightCapacity: flights.capacity))
    }

    mutating func addToHealth(_ delta: Int, into effects: inout Effects<GossipEffect>) {
        if health.add(delta) {
            effects.emit(.observe(.healthChanged(health.score)))
        }
    }
}
