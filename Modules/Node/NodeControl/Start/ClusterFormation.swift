import Ring
import StateMachines

/// The formation of a cluster: decides when N new nodes create one together, and which of them leads. They must create
/// only one.
///
/// ```
///              N active                      N promises            N followers
///   (nothing) ─────────► promised to itself ───────────► leader ───────────────► creates the cluster
///        │                   │ finds a smaller ID
///        │ N active          ▼
///        └─────────► promised to another ──► follows it once it is the leader, and joins
///                        │        ▲
///                        └────────┘ the promised node has promised to a smaller ID
/// ```
/// A node promises to follow the candidate with the smallest ID that it knows. It can only change this promise to a
/// smaller ID, and only if the promised node has itself promised to another one, because that node will never lead. A
/// candidate gives way to a smaller ID, but a leader, which has N promises, does not. So a leader never loses a promise
/// that it has counted, and two clusters would need promises from 2N identities. A node whose data directory was
/// deleted has a new identity.
///
/// A node writes its promise to disk before it sends it to others. The leader draws the cluster's ID, but creates the
/// cluster only after N nodes, including itself, have reported that they know this ID.
package struct ClusterFormation: StateMachine, Sendable {
    /// An event for a ``ClusterFormation``.
    package enum Event: Sendable {
        /// Another new node has sent its note, in a request or a response.
        case received(FormationNote)
        /// The record of the last ``Effect/persist(_:)`` is on disk.
        case persisted
        /// The record of the last ``Effect/persist(_:)`` may not be on disk.
        case notPersisted
    }

    /// An effect of a ``ClusterFormation``.
    package enum Effect: Hashable, Sendable {
        /// Write this record to disk, and report whether that succeeded.
        case persist(FormationRecord)
        /// Create the cluster with this configuration and these founding members.
        case begin(RingConfiguration, Membership)
    }

    struct Peer: Sendable {
        var note: FormationNote
        var receivedAt: Instant
    }

    /// How long a node counts as active after its last note.
    package static let activityTimeout: Duration = .seconds(10)
    /// The delay until a failed write of the record is retried.
    static let retryDelay: Duration = .seconds(1)
    /// The maximum number of other nodes to remember.
    static let peerLimit = 2 * FormationNote.contactLimit

    let expected: Int
    let configuration: RingConfiguration
    let member: Member
    /// The record on disk.
    package private(set) var record: FormationRecord
    /// The other new nodes, in the order of their IDs.
    private(set) var peers: [Peer] = []
    private var persisting: FormationRecord?
    private var hasBegun = false
    private var generator: SeededGenerator
    /// When a failed write of the record is retried.
    package private(set) var nextDeadline: Instant?

    /// Creates the state machine of a new node.
    ///
    /// - Parameters:
    ///   - expected: The number of nodes that form the cluster, within `FormationNote.nodeLimits`.
    ///   - configuration: The configuration of the new cluster. Its ID is ignored.
    ///   - member: The node's own record as a founding member, which holds every partition.
    ///   - record: The record on disk.
    package init(expected: Int, configuration: RingConfiguration, member: Member, record: FormationRecord, seed: UInt64)
    {
        self.expected = expected
        self.configuration = configuration
        self.member = member
        self.record = record
        generator = SeededGenerator(seed: seed)
    }

    /// Returns the note to send to other new nodes. It contains only what is on disk.
    package func note(at now: Instant) -> FormationNote {
        FormationNote(
            expected: expected, configuration: configuration.with(clusterID: record.clusterID), member: member,
            promise: record.promise, followedClusterID: followedClusterID,
            contacts: Array(activeNotes(at: now).prefix(FormationNote.contactLimit).map { NewNode($0.member) }))
    }

    /// The ID of the cluster that this node forms as the leader, or joins as a follower; 0 if there is none yet.
    package var followedClusterID: UInt64 {
        if record.clusterID != 0 { return record.clusterID }
        guard let promise = record.promise, promise.id != record.node else { return 0 }
        return peer(promise.id)?.note.configuration.clusterID ?? 0
    }

    /// Returns the new nodes to contact in addition to the seeds: the promised one, and those that other nodes know.
    package func contacts(at now: Instant) -> [NewNode] {
        var found: [NewNode] = record.promise.map { [$0] } ?? []
        for note in activeNotes(at: now) {
            found.append(NewNode(note.member))
            found += note.contacts
        }
        var ids: Set<NodeID> = [record.node]
        return Array(found.filter { ids.insert($0.id).inserted }.prefix(FormationNote.contactLimit))
    }

    /// Handles one event.
    package mutating func receive(_ event: consuming Event, at now: Instant, into effects: inout Effects<Effect>) {
        switch consume event {
        case .received(let note):
            remember(note, at: now)
        case .persisted:
            record = persisting ?? record
            persisting = nil
        case .notPersisted:
            persisting = nil
            nextDeadline = now.advanced(by: Self.retryDelay)
            return
        }
        decide(at: now, into: &effects)
    }

    /// Retries a failed write of the record, if that is due.
    package mutating func expire(at now: Instant, into effects: inout Effects<Effect>) {
        guard let deadline = nextDeadline, deadline <= now else { return }
        nextDeadline = nil
        decide(at: now, into: &effects)
    }

    private mutating func remember(_ note: FormationNote, at now: Instant) {
        let id = note.member.id
        guard id != record.node else { return }
        let place = peers.firstIndex { $0.note.member.id >= id } ?? peers.count
        if place < peers.count, peers[place].note.member.id == id {
            peers[place] = Peer(note: note, receivedAt: now)
            return
        }
        peers.insert(Peer(note: note, receivedAt: now), at: place)
        if peers.count > Self.peerLimit,
            let oldest = peers.indices.min(by: { peers[$0].receivedAt < peers[$1].receivedAt })
        {
            peers.remove(at: oldest)
        }
    }

    func peer(_ id: NodeID) -> Peer? {
        peers.first { $0.note.member.id == id }
    }

    /// Returns the notes of the active nodes that have the same parameters as this one.
    func activeNotes(at now: Instant) -> [FormationNote] {
        peers.filter { now < $0.receivedAt.advanced(by: Self.activityTimeout) && hasSameParameters($0.note) }.map(
            \.note)
    }

    func hasSameParameters(_ note: FormationNote) -> Bool {
        note.expected == expected && note.configuration.with(clusterID: 0) == configuration.with(clusterID: 0)
    }

    // MARK: - Decisions

    private mutating func decide(at now: Instant, into effects: inout Effects<Effect>) {
        guard persisting == nil, nextDeadline == nil, !hasBegun else { return }
        let notes = activeNotes(at: now)
        let promises = notes.filter { $0.promise?.id == record.node }
        guard record.clusterID == 0 else {
            let followers = promises.filter { $0.followedClusterID == record.clusterID }
            guard followers.count + 1 >= expected else { return }
            hasBegun = true
            var founders: [Member] = [member] + followers.map(\.member)
            founders[0].chooseBalancedTables()
            effects.emit(.begin(configuration.with(clusterID: record.clusterID), Membership(founders)))
            return
        }
        if record.promise?.id == record.node, promises.count + 1 >= expected {
            let clusterID = generator.next() | 1
            persist(into: &effects) { $0.clusterID = clusterID }
            return
        }
        guard notes.count + 1 >= expected else { return }
        var candidates = notes.filter(\.canLead).map { NewNode($0.member) }
        switch record.promise {
        case nil:
            // This leader only waits for followers, and will not give way to a smaller ID.
            if let leader = notes.first(where: { $0.configuration.clusterID != 0 }) {
                candidates = [NewNode(leader.member)]
            } else {
                candidates.append(NewNode(member))
            }
        case let promise?:
            let canStillLead = promise.id != record.node && peer(promise.id)?.note.canLead ?? true
            guard !canStillLead else { return }
            candidates.removeAll { $0.id >= promise.id }
        }
        if let smallest = candidates.min(by: { $0.id < $1.id }) {
            persist(into: &effects) { $0.promise = smallest }
        }
    }

    private mutating func persist(into effects: inout Effects<Effect>, _ change: (inout FormationRecord) -> Void) {
        var next = record
        change(&next)
        persisting = next
        effects.emit(.persist(next))
    }
}

extension FormationNote {
    /// Whether the sender can still become the leader: it has not promised to follow another node.
    var canLead: Bool { promise.map { $0.id == member.id } ?? true }
}

extension RingConfiguration {
    /// Returns the configuration with another cluster ID.
    func with(clusterID: UInt64) -> RingConfiguration {
        RingConfiguration(partitions: partitions, replicas: replicas, clusterID: clusterID, hash: hash) ?? self
    }
}
