/// The parameters of failure detection and dissemination. Like memberlist's, the defaults are for a local network.
///
/// All members of a cluster should use the same values. Lifeguard's extensions can be turned off one by one (Dadgar,
/// Phillips, Currey: "Lifeguard: Local Health Awareness for More Accurate Failure Detection", 2017); ``swim`` is the
/// original protocol (Das, Gupta, Motivala: "SWIM", DSN 2002).
public struct GossipConfiguration: Sendable {
    // MARK: Probing

    /// The protocol period: each member probes one other member per period.
    public var probeInterval: Duration = .seconds(1)
    /// How long to wait for a direct acknowledgement before asking helpers; less than ``probeInterval``.
    public var probeTimeout: Duration = .milliseconds(500)
    /// The number of helpers that are asked for an indirect probe (SWIM's *k*), 0 to 16.
    public var indirectProbes = 3
    /// The number of periods between two probes of unreachable members, at least 1. They are probed in turns,
    /// indefinitely, so that a partition of any length heals (memberlist#222). While no other member is alive, one is
    /// probed in every period.
    public var reconnectionPeriods = 3

    // MARK: Suspicion

    /// Lifeguard's α: a suspicion lasts at least α · log10(n) · ``probeInterval``. With 0 a member is unreachable as
    /// soon as a probe fails.
    public var suspicionMultiplier = 4.0
    /// Lifeguard's β: a suspicion without a confirmation lasts β times as long.
    public var suspicionMaximumMultiplier = 6.0
    /// Lifeguard's K: the number of confirmations by other members that shorten a suspicion to its minimum; at most 16.
    public var suspicionConfirmationLimit = 3

    // MARK: Dissemination

    /// The paper's λ: an update is piggybacked on λ · ⌈log10(n + 1)⌉ datagrams; at least 1.
    public var retransmitMultiplier = 4
    /// The interval at which pending updates are also sent in datagrams of their own; `nil` to only piggyback them on
    /// probes and acknowledgements.
    public var updateInterval: Duration? = .milliseconds(200)
    /// The number of members that get such a datagram, 1 to 16.
    public var updateFanout = 3
    /// The interval between two push-pulls: full state exchanges with a random member over the reliable channel.
    public var pushPullInterval: Duration = .seconds(30)
    /// The maximum size of a datagram in bytes, 800 to ``GossipDatagram/byteLimit``.
    public var datagramByteLimit = GossipDatagram.byteLimit

    // MARK: Bounds

    /// The maximum number of other members, 1 to 1023. When the table is full, a new member replaces the one that left
    /// first, or else the one that has been unreachable for the longest time. If there is neither, the new member is
    /// rejected.
    public var memberLimit = GossipState.memberLimit - 1
    /// The maximum number of concurrent pings on behalf of others, 1 to 4096. Beyond it the requester immediately gets
    /// a negative acknowledgement.
    public var relayLimit = 256
    /// How long the record of a member that left is kept, so that old updates cannot bring it back.
    public var tombstoneRetention: Duration = .seconds(24 * 3600)
    /// The maximum time for which a leaving member keeps announcing that it leaves.
    public var leaveTimeout: Duration = .seconds(5)
    /// How late a timer may fire before the process counts as having been paused. All timers are then restarted,
    /// because replies may be waiting unread in the socket. `nil` disables this.
    public var pauseTolerance: Duration? = .seconds(1)

    // MARK: Lifeguard's extensions

    /// LHA-Probe: a member that misses replies assumes that it is slow itself, and waits longer.
    public var localHealth = true
    /// LHA-Suspicion: a suspicion starts with a long timeout, which shrinks with every member that confirms it.
    public var suspicionConfirmations = true
    /// Buddy system: a datagram to a suspect carries the suspicion first, before all other updates.
    public var buddy = true
    /// Whether helpers send a negative acknowledgement if the target has not replied.
    public var nacks = true
    /// Not part of Lifeguard: if another member declares a member unreachable, the local suspicion is shortened to its
    /// minimum rather than ended. So every member has time to refute before a peer that did not suspect it considers it
    /// unreachable. Without this, the two sides of a healed partition declare each other's members unreachable again.
    public var secondOpinion = true

    /// Creates the defaults for a local network.
    public init() {}

    /// SWIM with suspicion, without Lifeguard's extensions; updates are only piggybacked on probes and
    /// acknowledgements.
    public static var swim: GossipConfiguration {
        var configuration = GossipConfiguration()
        configuration.updateInterval = nil
        configuration.localHealth = false
        configuration.suspicionConfirmations = false
        configuration.buddy = false
        configuration.nacks = false
        configuration.secondOpinion = false
        configuration.pauseTolerance = nil
        return configuration
    }

    /// The first rule that the values violate, as a sentence; `nil` if they are valid.
    public var flaw: String? {
        let rules: [(Bool, String)] = [
            (probeTimeout > .zero, "probeTimeout must be positive"),
            (probeTimeout < probeInterval, "probeTimeout must be less than probeInterval"),
            (probeInterval <= .seconds(3600), "probeInterval must be at most an hour"),
            ((0...16).contains(indirectProbes), "indirectProbes must be 0 to 16"),
            (reconnectionPeriods >= 1, "reconnectionPeriods must be at least 1"),
            ((0...1000).contains(suspicionMultiplier), "suspicionMultiplier must be 0 to 1000"),
            ((1...100).contains(suspicionMaximumMultiplier), "suspicionMaximumMultiplier must be 1 to 100"),
            ((0...16).contains(suspicionConfirmationLimit), "suspicionConfirmationLimit must be 0 to 16"),
            ((1...1000).contains(retransmitMultiplier), "retransmitMultiplier must be 1 to 1000"),
            (updateInterval.map { $0 > .zero } ?? true, "updateInterval must be positive"),
            ((1...16).contains(updateFanout), "updateFanout must be 1 to 16"),
            (pushPullInterval > .zero, "pushPullInterval must be positive"),
            ((800...GossipDatagram.byteLimit).contains(datagramByteLimit), "datagramByteLimit must be 800 to 1400"),
            ((1..<GossipState.memberLimit).contains(memberLimit), "memberLimit must be 1 to 1023"),
            ((1...4096).contains(relayLimit), "relayLimit must be 1 to 4096"),
            (tombstoneRetention >= .zero, "tombstoneRetention must not be negative"),
            (leaveTimeout >= .zero, "leaveTimeout must not be negative"),
            (pauseTolerance.map { $0 > .zero } ?? true, "pauseTolerance must be positive"),
        ]
        return rules.first { !$0.0 }?.1
    }
}
