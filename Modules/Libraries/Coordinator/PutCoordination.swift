import Causality
import PlantedBugs

/// The next actions of a put, in the order in which they have to be performed.
public struct PutStep: Hashable, Sendable {
    /// Replicas to send the object to.
    public var send: PositionSet = []
    /// Fallbacks to send the object to, each in place of an owner.
    public var sendToFallbacks: PositionSet = []
    /// Owners and holders for which this node has to store a durable hint.
    public var hint: PositionSet = []
    /// The reply to the client, given once.
    public var reply: PutOutcome?
    /// Whether the coordination is over and can be discarded.
    public var isFinished = false

    /// Creates a step, by default without an action.
    public init(
        send: PositionSet = [], sendToFallbacks: PositionSet = [], hint: PositionSet = [], reply: PutOutcome? = nil,
        isFinished: Bool = false
    ) {
        self.send = send
        self.sendToFallbacks = sendToFallbacks
        self.hint = hint
        self.reply = reply
        self.isFinished = isFinished
    }

    /// Whether the step has no action.
    public var isEmpty: Bool {
        send.isEmpty && sendToFallbacks.isEmpty && hint.isEmpty && reply == nil && !isFinished
    }
}

/// The outcome of a put for the client.
public enum PutOutcome: Hashable, Sendable {
    /// The required acknowledgements have arrived.
    case written
    /// Too few replicas can be reached. The outcome is certain only if the write was not stored anywhere yet.
    case unavailable(required: Int, available: Int, RequestFailure.Outcome)
    /// The deadline passed; the write may have been applied, or may still be.
    case timeout(required: Int, available: Int)
}

/// A put at its coordinator: the local store assigns the dot, the other replicas merge the object, and the client gets
/// its reply after W acknowledgements.
///
/// ```
///  begin ──► storing locally ──prepared──► waiting ──W──► answered ──all answered or deadline──► finished
///    │                                        │                                                     ▲
///    └─ too few reachable: unavailable        └── too few left or deadline: outcome unknown ────────┘
/// ```
/// Rules:
/// - An owner that cannot be reached is replaced by the next fallback, unless the put is strict. So is one
///   that is too busy, if fallbacks were offered, and while the client waits, one that does not answer within the
///   fallback delay. The fallback's acknowledgement counts in its place, but not towards PW.
/// - Nothing counts in the place of a replica whose disk is full or has failed, because reads still ask that replica.
/// - When the put finishes, a coordinator that is an owner stores a durable hint for every owner or holder that has not
///   acknowledged, even if it was considered reachable. The exception is a replica with a fallback, because a fallback
///   sends its copies to all owners itself.
/// - Acknowledgements are counted among holders and among owners (see ``QuorumRequirement``). While a partition moves,
///   that can take more than W nodes. If no further node can answer, any W are enough for a sloppy put without PW.
/// - With a local quorum, the map has only the members of one site. The replicas of other sites get the object and
///   hints, but no fallbacks. They count only for such a last resort, which also begins after the fallback delay.
public struct PutCoordination: Sendable {
    private var map: ReplicaMap
    private var requirement: QuorumRequirement
    private var isSloppy: Bool
    /// The position of the coordinator itself; a fallback if no owner could be reached.
    private let own: Int
    /// The replicas of other sites, if the put has a local quorum. Set them before it begins.
    package var distant: PositionSet = []
    /// Whether a put with distant replicas has waited for its site for the fallback delay.
    private var isOverdue: Bool = false

    /// Whether the local store has made the object. Before that, nothing was written anywhere.
    private var isPrepared = false
    /// Whether the client has its reply.
    public private(set) var hasReplied = false
    private var sent: PositionSet = []
    private var acknowledged: PositionSet = []
    private var durable: PositionSet = []
    private var failed: PositionSet = []
    /// The replicas that have stored the write, and know others that it has not seen.
    private var reported: PositionSet = []
    /// The replicas that cannot store the write, but go on answering reads.
    package private(set) var refused: PositionSet = []

    /// The owners and holders that are replaced, with their fallbacks, at most one pair for each replica. The
    /// coordinator can be a fallback.
    private var replacements: [(replica: Int, fallback: Int)] = []

    /// Creates a put over these replicas with these counts, coordinated at position `own`.
    public init(map: ReplicaMap, requirement: QuorumRequirement, isSloppy: Bool, own: Int) {
        self.map = map
        self.requirement = requirement
        self.isSloppy = isSloppy
        self.own = own
    }

    private var outstanding: PositionSet { sent - acknowledged - failed }
    private var recipients: PositionSet { map.replicas | distant }

    /// The owners and holders that have not acknowledged or, while the object does not exist, those that
    /// cannot be reached.
    public var missing: PositionSet { map.replicas - (isPrepared ? acknowledged : map.reachable) }

    /// Rejects a put that cannot succeed. Otherwise, the caller lets the local store make the object and its dot.
    public mutating func begin() -> PutStep {
        let reachable = map.reachable | PositionSet(own)
        // Count the unreachable replicas that will get a fallback, in the order in which they will.
        var represented = map.replicas & reachable
        var fallbackCount = isSloppy ? (map.fallbacks & reachable).count : 0
        for position in map.replicas - reachable where fallbackCount > 0 {
            represented.insert(position)
            fallbackCount -= 1
        }
        let primaries = (reachable & map.owners).count
        if let (required, available) = shortfall(represented, primaries: primaries, durable: represented.count),
            !sufficeAsLastResort(represented | distant & reachable, durable: (represented | distant & reachable).count)
        {
            hasReplied = true
            return PutStep(
                reply: .unavailable(required: required, available: available, .notApplied), isFinished: true)
        }
        sent.insert(own)
        return PutStep()
    }

    /// Sends the object to all others, once the local store has made it (whether on disk or not yet).
    public mutating func prepared() -> PutStep {
        guard !isPrepared else { return PutStep() }
        isPrepared = true
        var step = PutStep(send: (recipients & map.reachable) - PositionSet(own))
        sent = sent | step.send
        failed = recipients - map.reachable - PositionSet(own)
        for position in failed {
            step.sendToFallbacks = step.sendToFallbacks | addFallback(for: position)
        }
        return merge(step, advance())
    }

    /// Resumes a write that the local store has made before, with these replicas. Replaces ``begin()`` and
    /// ``prepared()``, and can no longer reject the write as not applied.
    public mutating func resume() -> PutStep {
        sent.insert(own)
        return prepared()
    }

    /// Handles the acknowledgement of a replica or of the local store.
    public mutating func acknowledge(_ position: Int, isDurable: Bool) -> PutStep {
        guard sent.contains(position), !acknowledged.contains(position) else { return PutStep() }
        failed.remove(position)
        acknowledged.insert(position)
        if isDurable {
            durable.insert(position)
        }
        return advance()
    }

    /// Makes it a strict put of at least a majority. Call it before the object is sent.
    package mutating func requireMajority() {
        let majority: QuorumRequirement = .write(.quorum, primaries: nil, durable: nil, map: map)
        requirement.holders = max(requirement.holders, majority.holders)
        requirement.owners = max(requirement.owners, majority.owners)
        requirement.replicas = max(requirement.replicas, majority.replicas)
        isSloppy = false
    }

    /// Whether a replica has reported that the write has not seen all of its copy.
    package var isReported: Bool { !reported.isEmpty }

    /// Handles such a report. The replica does not count, but has the write, and so needs neither a fallback nor a
    /// hint.
    package mutating func report(_ position: Int) -> PutStep {
        if outstanding.contains(position) { reported.insert(position) }
        return fail(position)
    }

    /// Handles a node whose disk is full or has failed.
    package mutating func refuse(_ position: Int) -> PutStep {
        if (outstanding & map.replicas).contains(position), !PlantedBug.fullOwnerIsReplaced.isPlanted {
            refused.insert(position)
        }
        return fail(position)
    }

    /// Whether the replicas that have not refused the write are too few, so that a read could miss it for long.
    package var isRefused: Bool {
        !refused.isEmpty
            && ((map.owners - refused).count < requirement.owners
                || (map.holders - refused).count < requirement.holders)
    }

    /// Handles a replica that cannot be reached, or has rejected the write.
    public mutating func fail(_ position: Int) -> PutStep {
        guard sent.contains(position), !acknowledged.contains(position), !failed.contains(position) else {
            return PutStep()
        }
        failed.insert(position)
        // If a fallback fails, the next one takes its place for the same replica.
        let replica = replacements.first { $0.fallback == position }?.replica ?? position
        replacements.removeAll { $0.fallback == position }
        let step = PutStep(sendToFallbacks: addFallback(for: replica))
        return merge(step, advance())
    }

    /// Handles the fallback timeout: sends the object to a fallback for each silent replica. The first of the two to
    /// answer counts.
    public mutating func useFallbacks() -> PutStep {
        guard isPrepared, !hasReplied else { return PutStep() }
        isOverdue = !distant.isEmpty
        var step = PutStep()
        for position in outstanding & map.replicas {
            step.sendToFallbacks = step.sendToFallbacks | addFallback(for: position)
        }
        return merge(step, advance())
    }

    /// Handles the deadline: replicas that have not acknowledged are not waited for any longer.
    public mutating func expire() -> PutStep {
        failed = failed | outstanding
        var step = PutStep()
        if !hasReplied {
            hasReplied = true
            step.reply = shortfall.map { .timeout(required: $0.required, available: $0.available) } ?? .written
        }
        step.hint = replicasToHint()
        step.isFinished = true
        return step
    }

    /// Adds the reachable fallbacks. The caller only looks for them when they are needed, which is rare, because
    /// it takes time.
    public mutating func offer(fallbacks: PositionSet) {
        map.fallbacks = map.fallbacks | fallbacks
        map.reachable = map.reachable | fallbacks
    }

    /// Replaces a replica with the next fallback. If the coordinator is a fallback itself it comes first, because it
    /// already has the object.
    private mutating func addFallback(for replica: Int) -> PositionSet {
        guard isSloppy, isPrepared, map.replicas.contains(replica), replica != own,
            !(acknowledged | reported | refused).contains(replica),
            !replacements.contains(where: { $0.replica == replica })
        else { return [] }
        if map.fallbacks.contains(own), !failed.contains(own), !replacements.contains(where: { $0.fallback == own }) {
            replacements.append((replica, own))
            return []
        }
        guard let fallback = ((map.fallbacks & map.reachable) - sent).first else { return [] }
        sent.insert(fallback)
        replacements.append((replica, fallback))
        return PositionSet(fallback)
    }

    /// The replicas that have acknowledged, and those whose fallback has. After a report, the write is known to leave
    /// something that a fallback cannot vouch for.
    private var represented: PositionSet {
        var all = acknowledged
        for (replica, fallback) in replacements where reported.isEmpty && acknowledged.contains(fallback) {
            all.insert(replica)
        }
        return all - refused
    }

    private var shortfall: (required: Int, available: Int)? {
        if isOverdue || (outstanding - distant).isEmpty, sufficeAsLastResort(represented, durable: durable.count) {
            return nil
        }
        return shortfall(
            represented - distant, primaries: (acknowledged & map.owners).count, durable: (durable - distant).count)
    }

    private var hasLastResort: Bool {
        (isSloppy || !distant.isEmpty && PlantedBug.strictWriteCountsOtherSites.isPlanted) && requirement.primaries == 0
            && !isRefused
    }

    /// Whether there are W copies if new and former owners count for each other. Without the change of the membership,
    /// one would have been the fallback of the other, and the change must not make a key unwritable.
    private func sufficeAsLastResort(_ represented: PositionSet, durable: Int) -> Bool {
        hasLastResort && durable >= requirement.durable && (represented & recipients).count >= requirement.owners
    }

    /// Returns the first count that is not reached, with the current number; `nil` if all are reached.
    private func shortfall(
        _ represented: PositionSet, primaries: Int, durable: Int
    ) -> (required: Int, available: Int)? {
        let counts = (owners: (represented & map.owners).count, holders: (represented & map.holders).count)
        if counts.owners < requirement.owners {
            return (requirement.owners, counts.owners)
        }
        if counts.holders < requirement.holders {
            return (requirement.holders, counts.holders)
        }
        if !isSloppy, represented.count < requirement.replicas {
            return (requirement.replicas, represented.count)
        }
        if primaries < requirement.primaries {
            return (requirement.primaries, primaries)
        }
        return durable < requirement.durable ? (requirement.durable, durable) : nil
    }

    private mutating func advance() -> PutStep {
        var step = PutStep()
        guard isPrepared else { return step }
        if !hasReplied {
            if let (required, available) = shortfall {
                if (hasLastResort ? outstanding : outstanding - distant).isEmpty {
                    hasReplied = true
                    step.reply = .unavailable(required: required, available: available, .unknown)
                }
            } else {
                hasReplied = true
                step.reply = .written
            }
        }
        if hasReplied, outstanding.isEmpty {
            step.hint = replicasToHint()
            step.isFinished = true
        }
        return step
    }

    /// Returns the owners and holders that have neither acknowledged nor a fallback that did. Holders are included
    /// because they may own the partition again before they give it up. A coordinator that is not an owner leaves no
    /// hints, because the owners get its own copy: a fallback's is a stray, which is sent to them soon; a former owner
    /// that still holds the partition sends them what they lack before it relinquishes it.
    private func replicasToHint() -> PositionSet {
        if PlantedBug.missedWriteLeavesNoHint.isPlanted { return [] }
        guard isPrepared, map.owners.contains(own) else { return [] }
        if PlantedBug.otherSitesGetNoHints.isPlanted { return map.replicas - represented - reported - PositionSet(own) }
        return recipients - represented - reported - PositionSet(own)
    }

    private func merge(_ first: PutStep, _ second: PutStep) -> PutStep {
        PutStep(
            send: first.send | second.send, sendToFallbacks: first.sendToFallbacks | second.sendToFallbacks,
            hint: first.hint | second.hint, reply: first.reply ?? second.reply,
            isFinished: first.isFinished || second.isFinished)
    }
}
