import Causality

/// A get: asks the holders, or as many as it needs, replies after R answers with the merged copies, and repairs every
/// stale replica that it saw.
///
/// ```
///                      ┌──R answers, R have it────────────────────┐
///  begin ──► waiting ──┴──R answers──► writing back ──R have it───┴──► replied ───all answered or deadline──► finished
///             │  ▲ │                     │  ▲ │                                                          ▲
///             └──┘ │                     └──┘ └──too few are left, or the deadline──► failed ────────────┤
///                  └──too few are left, or the deadline──► failed ───────────────────────────────────────┘
///   hedge, failure, fallback timeout: ask others, or send them the result
/// ```
/// Rules:
/// - With ``GetReach/enough(first:)`` the holders that were not asked are a reserve. If a holder fails, the next one in
///   reserve is asked at once. A hedge, the fallback timeout, or a count that is still not reached asks all of them.
///   Fallbacks are only asked after the reserve.
/// - A value counts from any replica that was asked. "Not found" needs R *holders*, because a fallback without a copy
///   proves nothing.
/// - Owners that do not hold the partition yet are only asked if ``QuorumRequirement`` needs answers of owners as well,
///   or by a strict read of a majority. For other sloppy reads, they are the first fallbacks.
/// - Such owners count towards PR only if PR + extra holders have answered as well.
/// - During a handover, a sloppy read that has found a value does without the extra answers once nobody is left to ask.
/// - A fallback without a copy only counts if another replica has a value and no holder can still answer, so it never
///   displaces a holder.
/// - A replica that cannot be reached, or does not answer within the fallback delay, is replaced by the next fallback
///   (unless the get is strict).
/// - A damaged or lost copy is not an answer, and never means "not found". It is repaired with what the others have.
/// - An answer that arrives after the reply still joins the merge and the repair.
/// - With write-back, the result is the merge of the answers that reached the counts. The client gets it only once
///   replicas that are known to have all of it reach the same counts: they answered with a copy that covers it, or
///   confirmed that they stored it (Attiya, Bar-Noy and Dolev, "Sharing Memory Robustly in Message-Passing Systems",
///   1995). So if R > N/2, the next such read returns it as well. If the answers agree, this costs nothing. Tombstones
///   and expired values are written back like others; if no replica has a copy, there is nothing to write back.
/// - If a replica that was sent the result fails, it is sent to the next one in reserve, or else to one that was asked
///   and has not answered. The fallback timeout sends it to all of these.
///
/// Here, replicas *answer*, and the client gets a *reply*. The type is a pure state machine over positions rather than
/// nodes, and has no timers.
public struct GetCoordination: Sendable {
    /// The phases of the diagram above.
    enum Phase {
        /// Waiting for R answers.
        case waiting
        /// The result is fixed, and R replicas have to have it before the client gets it.
        case writingBack
        /// The client has its reply, a result or a failure. Later answers only serve to repair stale copies.
        case replied
    }

    var map: ReplicaMap
    let requirement: QuorumRequirement
    let isSloppy: Bool
    private let reach: GetReach
    let writesBack: Bool
    /// Whether it is a sloppy get that writes back for as long as no replica fails (``writeBackIfHealthy()``).
    var triesWriteBack: Bool = false

    private var passedOver: PositionSet = []
    var asked: PositionSet = []
    /// The replicas that have answered.
    public private(set) var answered: PositionSet = []
    var failed: PositionSet = []
    /// The replicas whose copy is damaged or lost, and has to be repaired.
    public private(set) var damaged: PositionSet = []
    /// The reachable replicas that were neither asked nor sent the result yet.
    var reserve: PositionSet = []
    /// The number of failed replicas for which no fallback was asked yet.
    private var unreplaced = 0
    /// Whether the client has its reply.
    public private(set) var hasReplied = false

    /// With write-back, the result for the client: the merge of the copies that were there when enough replicas had
    /// answered. It is `nil` until then, and fixed from then on, while ``merged`` still grows.
    public internal(set) var result: Object?
    /// The replicas that are known to have all of the result.
    var informed: PositionSet = []
    /// The replicas that were sent the result, and have not failed since.
    var sent: PositionSet = []
    /// Whether a copy has arrived that the result does not cover.
    var hasNews = false

    /// The copies that were received, at most one for each replica in `asked`.
    var copies: [(position: Int, object: Object?)] = []

    /// All received copies, merged; `nil` while no replica has answered with one.
    public private(set) var merged: Object?

    /// Creates a get over these replicas with these counts.
    ///
    /// - Parameters:
    ///   - isSloppy: Whether fallbacks count. A get without them is *strict*.
    ///   - writesBack: Whether a strict get replies only once enough replicas are known to have the result. Nodes do
    ///     this; models of the counts alone turn it off. It does not apply to sloppy gets, because a copy at a fallback
    ///     does not help the next read.
    public init(
        map: ReplicaMap, requirement: QuorumRequirement, isSloppy: Bool, reach: GetReach = .everyHolder,
        writesBack: Bool = true
    ) {
        self.map = map
        self.requirement = requirement
        self.isSloppy = isSloppy
        self.reach = reach
        self.writesBack = writesBack && !isSloppy
        if isSloppy, requirement.owners == 0, requirement.primaries == 0 {
            self.map.fallbacks = map.fallbacks | (map.owners - map.holders)
        }
    }

    /// The current phase.
    var phase: Phase { hasReplied ? .replied : result == nil ? .waiting : .writingBack }

    /// The replicas that were asked, and have neither answered nor failed.
    public var outstanding: PositionSet { asked - answered - failed }

    /// Whether a ``hedge()`` would ask further replicas.
    public var canHedge: Bool { phase == .waiting && !reserve.isEmpty }

    /// Asks all reachable holders, and a fallback for each unreachable one; or just enough of the holders.
    public mutating func begin() -> GetStep { begin(preferring: nil) }

    /// Keeps some holders in reserve if the others are enough. Call it before the get begins.
    package mutating func passOver(_ holders: PositionSet) { passedOver = holders }

    /// Begins like ``begin()``. If not all holders are asked, this owner comes after the first one.
    package mutating func begin(preferring second: Int?) -> GetStep {
        let wanted = asksOwners ? map.replicas : map.holders
        let available = wanted & map.reachable
        let fallbackCount = isSloppy ? (map.fallbacks & map.reachable).count : 0
        let counted = min((available & map.holders).count + fallbackCount, map.holders.count)
        if let (required, available) = shortfall(counted: counted, sparing: dispensable, among: available) {
            hasReplied = true
            return GetStep(reply: .unavailable(required: required, available: available), isFinished: true)
        }
        failed = wanted - map.reachable
        unreplaced = (failed & map.holders).count
        if case .enough(let first) = reach, !asksOwners,
            let enough = enough(of: available, first: first, second: second)
        {
            asked = enough
            reserve = available - enough
        } else {
            asked = available
        }
        if reserve.isEmpty {
            _ = askFallbacks(unreplaced)
        }
        copies.reserveCapacity(asked.count)
        return GetStep(ask: asked)
    }

    /// Begins in place of ``begin()``, after enough holders were asked by other means.
    package mutating func resume(asked holders: PositionSet) {
        asked = holders
        reserve = (map.holders & map.reachable) - holders
        failed = map.holders - map.reachable
        unreplaced = failed.count
    }

    /// Handles replicas that take longer than usual: asks all others. During a write-back, sends them the result. Does
    /// nothing if there are no others.
    public mutating func hedge() -> GetStep {
        switch phase {
        case .waiting: canHedge ? GetStep(ask: askReserve()) : GetStep()
        case .writingBack: isSloppy ? replyWithoutWriteBack() : GetStep(writeBack: writeBackToAll())
        case .replied: GetStep()
        }
    }

    /// Handles the answer of a replica: its copy, or `nil` if it has none.
    public mutating func receive(_ object: Object?, from position: Int) -> GetStep {
        guard asked.contains(position), !answered.contains(position) else { return GetStep() }
        failed.remove(position)
        answered.insert(position)
        copies.append((position, object))
        if let object {
            if merged == nil {
                merged = object
            } else {
                merged?.merge(object)
            }
        }
        let behind = compare(object, from: position)
        var step = advance()
        step.writeBack = step.writeBack | behind
        return step
    }

    /// Handles the answer that a replica's copy is damaged or lost: it counts as unreachable, and is repaired.
    public mutating func receiveDamage(from position: Int) -> GetStep {
        if asked.contains(position), map.replicas.contains(position) { damaged.insert(position) }
        return fail(position)
    }

    /// Handles a replica that cannot be reached, or has rejected the request. During a write-back, this is a replica
    /// that did not store the result, or did not answer: the result is sent to the next one instead.
    public mutating func fail(_ position: Int) -> GetStep {
        guard phase != .writingBack else { return failWritingBack(position) }
        guard asked.contains(position), !answered.contains(position), !failed.contains(position) else {
            return GetStep()
        }
        failed.insert(position)
        unreplaced += (map.holders | map.fallbacks).contains(position) ? 1 : 0
        let more = askNext()
        var step = advance()
        step.ask = step.ask | more
        return step
    }

    /// Handles the fallback timeout: asks all holders in reserve, and a fallback for each holder that has not answered.
    /// During a write-back, sends the result to all other replicas.
    public mutating func useFallbacks() -> GetStep {
        switch phase {
        case .waiting:
            let silent = (outstanding & map.holders).count
            return GetStep(ask: askReserve() | askFallbacks(silent))
        case .writingBack:
            return hedge()
        case .replied:
            return GetStep()
        }
    }

    /// Handles the deadline: replicas that have not answered are not waited for any longer.
    public mutating func expire() -> GetStep {
        failed = failed | outstanding
        var step = GetStep(isFinished: true)
        if !hasReplied {
            hasReplied = true
            let lack: (required: Int, available: Int)? = isSloppy && result != nil ? nil : shortfall
            step.reply = lack.map { .timeout(required: $0.required, available: $0.available) } ?? success
        }
        step.repair = replicasToRepair()
        return step
    }

    /// Adds the reachable fallbacks. The caller only looks for them when they are needed, which is rare, because
    /// it takes time.
    public mutating func offer(fallbacks: PositionSet) {
        map.fallbacks = map.fallbacks | fallbacks
        map.reachable = map.reachable | fallbacks
    }

    /// Returns as many holders as the counts need if all of them answer, or `nil` if that is all of them.
    private func enough(of available: PositionSet, first: Int?, second: Int?) -> PositionSet? {
        let count = max(requirement.holders, 1)
        guard available.count > count else { return nil }
        var chosen = PositionSet()
        let well: PositionSet = available - passedOver
        let candidates = well.count >= count && (well & map.owners).count >= requirement.primaries ? well : available
        if let first, candidates.contains(first) {
            chosen.insert(first)
        }
        if let second, chosen.count < count, (candidates & map.owners).contains(second) { chosen.insert(second) }
        // Owners have the lowest positions, so they are chosen first.
        var primaries = (chosen & map.owners).count
        for position in candidates - chosen {
            let isOwner = map.owners.contains(position)
            guard chosen.count < count || (isOwner && primaries < requirement.primaries) else { break }
            chosen.insert(position)
            primaries += isOwner ? 1 : 0
        }
        return chosen.count < available.count ? chosen : nil
    }

    /// Asks a replacement for a failed replica: the next one in reserve, or else fallbacks.
    private mutating func askNext() -> PositionSet {
        guard !hasReplied else { return [] }
        if let next = reserve.popFirst() {
            asked.insert(next)
            return PositionSet(next)
        }
        return askFallbacks(unreplaced)
    }

    /// Asks all replicas in reserve, and a fallback for each failed one.
    private mutating func askReserve() -> PositionSet {
        let more = reserve
        asked = asked | more
        reserve = []
        return more | askFallbacks(unreplaced)
    }

    /// Asks up to `count` further fallbacks.
    private mutating func askFallbacks(_ count: Int) -> PositionSet {
        guard isSloppy, !hasReplied else { return [] }
        var chosen = PositionSet()
        for _ in 0..<count {
            guard let next = ((map.fallbacks & map.reachable) - asked).first else { break }
            asked.insert(next)
            chosen.insert(next)
        }
        unreplaced = max(unreplaced - chosen.count, 0)
        return chosen
    }

    /// Replies if that is possible, and finishes if no further answer is expected.
    mutating func advance() -> GetStep {
        var step = GetStep()
        if writesBack, phase == .waiting {
            step.writeBack = fixResult()
        } else if phase == .waiting, needsHealthyWriteBack {
            // The reserve may have the result already, so that a stale replica with a slow disk delays nothing.
            (step.writeBack, step.ask) = (fixResult(), askReserve())
        }
        if !hasReplied {
            if let (required, available) = shortfall {
                let isWaiting = !outstanding.isEmpty || !(sent - informed).isEmpty
                if !isWaiting, phase == .writingBack, !reserve.isEmpty {
                    step.writeBack = step.writeBack | writeBackToAll()
                } else if !isWaiting, !reserve.isEmpty {
                    // The replacement of a failed owner may not count towards PR.
                    step.ask = askReserve()
                } else if !isWaiting {
                    hasReplied = true
                    step.reply =
                        isSloppy && result != nil ? success : .unavailable(required: required, available: available)
                }
            } else {
                hasReplied = true
                step.reply = success
            }
        }
        if hasReplied, outstanding.isEmpty {
            step.repair = replicasToRepair()
            step.isFinished = true
        }
        return step
    }

    /// Ends the write-back of a sloppy get, because a replica is slow or disagrees.
    private mutating func replyWithoutWriteBack() -> GetStep {
        hasReplied = true
        var step: GetStep = advance()
        step.reply = success
        return step
    }

    private var success: GetOutcome { (result ?? merged).map { .found($0) } ?? .absent }
}
