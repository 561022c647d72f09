import StateMachines

/// The identity of a push-pull that a peer requested, so that the driver knows which call to reply to.
public struct PushPullID: Hashable, Sendable {
    /// The number, chosen by the driver.
    public let rawValue: UInt64

    /// Creates the identity with this number.
    public init(rawValue: UInt64) {
        self.rawValue = rawValue
    }
}

/// An event that a ``SWIM`` state machine handles.
public enum GossipEvent: Sendable {
    /// Join the group through these seeds; without any, be its first member. A process does this at each start. While
    /// no known member replies, three seeds are asked in each period, in turns. After that, one seed that is not a
    /// known member is asked in each of the first 30 periods, and then with each push-pull. If sent again, it adds
    /// seeds.
    case join(seeds: [GossipAddress])
    /// The incarnation of a ``GossipEffect/persistIncarnation(_:)`` is on disk.
    case incarnationPersisted(UInt64)
    /// A datagram was received; `from` is the address to reply to.
    case received(GossipDatagram, from: GossipAddress)
    /// A peer sent its state and waits for ours.
    case pushPullRequested(GossipState, PushPullID)
    /// A peer replied to our state with its own.
    case pushPullAnswered(GossipState)
    /// A member at this address replied to a call over the reliable channel: to a ``GossipEffect/call(_:)`` or to any
    /// other.
    case callAnswered(by: NodeID, at: GossipAddress)
    /// The application's metadata changed. More than ``GossipMember/metadataByteLimit`` bytes are ignored.
    case metadataChanged(ByteBuffer)
    /// The application's digest changed; every probe carries it.
    case digestChanged(UInt64)
    /// An operator or the application knows that this member will not return. It is announced as if it had left; if it
    /// is alive after all, it refutes that.
    case forget(NodeID)
    /// Announce that this member leaves, then stop.
    case leave
}

/// An action that a ``SWIM`` state machine requests from its driver.
public enum GossipEffect: Hashable, Sendable {
    /// Send a datagram; it may get lost.
    case send(GossipDatagram, to: GossipAddress)
    /// Send our state over the reliable channel, and report the peer's as ``GossipEvent/pushPullAnswered(_:)``. A
    /// failure need not be reported, because the exchange is repeated with other members.
    case pushPull(GossipState, to: GossipAddress)
    /// Call a member over the reliable channel, because it did not reply to a datagram, and report a reply as
    /// ``GossipEvent/callAnswered(by:at:)``. An application without such a channel ignores this.
    case call(NodeID)
    /// Reply to a peer's push-pull with our state.
    case answerPushPull(PushPullID, GossipState)
    /// Reject a peer's push-pull.
    case refusePushPull(PushPullID, GossipRefusal)
    /// Persist that incarnations up to this one may have been used, then report
    /// ``GossipEvent/incarnationPersisted(_:)``. It is some steps ahead of the incarnation in use, so that a refutation
    /// rarely waits for the disk. The next start begins above it.
    case persistIncarnation(UInt64)
    /// Report something to the application, logs, metrics and traces.
    case observe(GossipObservation)
}

/// The reason why a push-pull was rejected.
public enum GossipRefusal: UInt8, Error, Hashable, Sendable {
    /// This member has not joined yet, or has left.
    case notTakingPart = 1
    /// The peer belongs to another cluster.
    case wrongCluster = 2
}

/// Something that happened in the group, for the application, logs and metrics.
public enum GossipObservation: Hashable, Sendable {
    /// A member joined: it was not known, or had left.
    case joined(GossipMember)
    /// A known member changed its address or its metadata.
    case changed(GossipMember)
    /// A suspect or unreachable member is alive.
    case alive(GossipMember)
    /// A member is suspected, and by which one; reported once for each incarnation.
    case suspected(GossipMember, by: NodeID)
    /// A suspected member did not refute in time.
    case unreachable(GossipMember)
    /// A member left, or an application declared that it will not return.
    case left(GossipMember)
    /// This member replies to calls but has not replied to a datagram in several probes: UDP is blocked between the
    /// two. It is not suspected. Reported once, until ``datagramsPass(_:)``.
    case datagramsBlocked(GossipMember)
    /// A member that was reported as ``datagramsBlocked(_:)`` replies to datagrams again.
    case datagramsPass(GossipMember)
    /// A record was dropped, because of its age or to make room.
    case dropped(NodeID)
    /// A new member was rejected, because the table is full of members that are alive or suspect.
    case full(NodeID)
    /// A peer's digest differs from ours.
    case digestDiffers(peer: NodeID, theirs: UInt64)
    /// Peers considered this member suspect or unreachable; it refuted that with this incarnation.
    case refuted(incarnation: UInt64)
    /// A peer has a record of this member that it never published: with a higher incarnation, or with other content
    /// under the current one. A clone is running, or the disk was rolled back.
    case metNewerSelf(GossipMember)
    /// A datagram or a state of another cluster was dropped.
    case wrongCluster(ClusterTag)
    /// The local health score changed: 0 is healthy, 8 is the worst.
    case healthChanged(Int)
    /// Timers fired this late, because the process was paused, and were restarted.
    case wokeLate(by: Duration)
    /// This member takes part in the group, with this incarnation.
    case started(incarnation: UInt64)
    /// This member has left; the state machine is idle.
    case departed

    /// The other member that the observation is about, or `nil` if there is none.
    public var member: NodeID? {
        switch self {
        case .joined(let member), .changed(let member), .alive(let member), .suspected(let member, _),
            .unreachable(let member), .left(let member), .datagramsBlocked(let member), .datagramsPass(let member):
            member.id
        case .dropped(let node), .full(let node), .digestDiffers(let node, _): node
        case .refuted, .metNewerSelf, .wrongCluster, .healthChanged, .wokeLate, .started, .departed: nil
        }
    }
}
