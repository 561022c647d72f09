import Causality
import PlantedBugs
import Ring
import StateMachines

/// Proves under one membership that some tombstones are no longer needed, and removes them.
///
/// ```
///   baseline ─► confirm ─► measure ─► advance × 4 ─► confirm again ─► drop ─► over
///   members      owners    members      members          owners       owners
/// ```
/// The round ends early if a member does not answer, or may have forgotten something. It leaves out the keys that an
/// owner has in another state, and the partitions that any other member has used. <doc:Reaping> has the proof.
struct ReapRound: Sendable {
    typealias Reply = Inquiry<ReapRequest>.Reply

    private enum Phase: Equatable {
        /// Each member reports its last sequence number. Later polls ask for the partitions written after it.
        case baseline
        /// Each owner confirms that it has exactly these tombstones.
        case confirm
        /// Each member reports its generation. No copy of a deleted value carries a higher one than these.
        case measure
        /// All members advance to `next`, and so on until they have reached `goal`.
        case advance(next: ReapGeneration, goal: ReapGeneration)
        /// Each owner confirms once more. An atomic write may have been in a message when it first did.
        case confirmAgain
        case drop
        case over
    }

    /// By how many generations a round outlasts the copies that were under way when it began: two for those, and two
    /// for what a restored or cloned disk can have made of them.
    static var distance: UInt64 { PlantedBug.roundOutlastsNoMessage.isPlanted ? 1 : 4 }

    let view: TransferView
    private let configuration: ReapConfiguration
    private var phase = Phase.baseline
    /// The entries that the phase still has to confirm or drop.
    private var pending: ArraySlice<Entry>
    private var confirmed: [Entry] = []
    /// When the owners had confirmed all entries for the first time.
    private var confirmedAt: Instant = .zero
    /// The partitions that are still in the round.
    private var partitions: PartitionSet
    /// The first survey of each member. Only looked up, never iterated.
    private var baselines: [NodeID: StoreSurvey] = [:]
    /// The highest generation that a member has reported.
    private(set) var highestGeneration: ReapGeneration
    /// The members because of which some tombstones stay.
    private(set) var blockers: Set<NodeID> = []
    private(set) var reapedCount = 0

    init(
        _ entries: [Entry], view: TransferView, highest highestGeneration: ReapGeneration,
        configuration: ReapConfiguration
    ) {
        self.view = view
        self.highestGeneration = highestGeneration
        self.configuration = configuration
        pending = entries[...]
        partitions = .none(of: view.partitionCount)
        for entry in entries { partitions.insert(view.tokenSpace.partition(of: entry.token)) }
    }

    var isOver: Bool { phase == .over }

    /// Returns when the next ``requests`` are due, if the last ones were answered at `now`.
    func nextStep(after now: Instant) -> Instant {
        switch phase {
        case .advance: now.advanced(by: configuration.generationTime)
        // The advances may have taken any time, because other leaders' rounds share them.
        case .confirmAgain where !PlantedBug.youngTombstoneIsReaped.isPlanted:
            max(now, confirmedAt.advanced(by: configuration.leastAge))
        default: now
        }
    }

    /// The requests of the next step.
    var requests: [(NodeID, ReapRequest)] {
        switch phase {
        case .baseline: polls(highestGeneration)
        case .confirm: confirmations
        case .measure: polls(highestGeneration)
        case .advance(let next, _): polls(next)
        case .confirmAgain: confirmations
        case .drop: shares.map { ($0.owner, .drop($0.entries)) }
        case .over: []
        }
    }

    /// Handles the answers to the ``requests``, in the same order.
    mutating func handle(_ replies: [Reply], at now: Instant) {
        phase = nextPhase(after: replies, at: now)
    }

    /// Notes what the answers show, and returns the phase that follows. One that has further batches follows itself.
    private mutating func nextPhase(after replies: [Reply], at now: Instant) -> Phase {
        switch phase {
        case .baseline:
            for case (let node, .surveyed(let survey)?) in replies { baselines[node] = survey }
            guard checkSurveys(replies) != nil else { return .over }
            pending = ArraySlice(pending.filter(isInRound))
            return .confirm
        case .confirm:
            guard noteConfirmations(replies) else { return .over }
            guard pending.isEmpty else { return .confirm }
            confirmedAt = now
            return confirmed.isEmpty ? .over : .measure
        case .measure:
            guard let lowest = checkSurveys(replies) else { return .over }
            return .advance(next: lowest.advanced(by: 1), goal: highestGeneration.advanced(by: Self.distance))
        case .advance(let next, let goal):
            guard let lowest = checkSurveys(replies, atLeast: next) else { return .over }
            guard lowest >= goal else { return .advance(next: lowest.advanced(by: 1), goal: goal) }
            if PlantedBug.reapingConfirmsOnce.isPlanted { return proceedWithConfirmed(to: .drop) }
            return proceedWithConfirmed(to: .confirmAgain)
        case .confirmAgain:
            guard noteConfirmations(replies) else { return .over }
            return pending.isEmpty ? proceedWithConfirmed(to: .drop) : .confirmAgain
        case .drop:
            guard noteBlockers(among: replies, unless: { $0.answer == .dropped }) else { return .over }
            reapedCount += batch.count
            pending = pending.dropFirst(batch.count)
            return pending.isEmpty ? .over : .drop
        case .over:
            return .over
        }
    }

    private func polls(_ generation: ReapGeneration) -> [(NodeID, ReapRequest)] {
        var members = view.members
        if PlantedBug.absentMemberIsNotPolled.isPlanted { members = members.filter(view.isReachable) }
        // The first poll has no baseline, and asks about no earlier writes.
        return members.map { ($0, .poll(generation, since: baselines[$0]?.sequence ?? .max)) }
    }

    private var confirmations: [(NodeID, ReapRequest)] { shares.map { ($0.owner, .confirm($0.entries)) } }

    private var batch: ArraySlice<Entry> {
        pending.prefix(phase == .drop ? configuration.batchLimit : configuration.scanLimit)
    }

    /// The entries of the batch that each member owns, in the order of the members.
    private var shares: [(owner: NodeID, entries: [Entry])] {
        var shares: [NodeID: [Entry]] = [:]
        var rest = batch
        while let first = rest.first {
            let partition = view.tokenSpace.partition(of: first.token)
            let run = rest.prefix { view.tokenSpace.partition(of: $0.token) == partition }
            for owner in view.owners(of: partition) { shares[owner, default: []] += run }
            rest = rest.dropFirst(run.count)
        }
        return view.members.compactMap { node in shares[node].map { (node, $0) } }
    }

    private func isInRound(_ entry: Entry) -> Bool {
        partitions.contains(view.tokenSpace.partition(of: entry.token))
    }

    private mutating func proceedWithConfirmed(to next: Phase) -> Phase {
        (pending, confirmed) = (ArraySlice(confirmed.filter(isInRound)), [])
        return pending.isEmpty ? .over : next
    }

    /// Handles the confirmations of a batch. Returns `false` if the round is over.
    private mutating func noteConfirmations(_ replies: [Reply]) -> Bool {
        var rejected: Set<Entry> = []
        for (share, reply) in zip(shares, replies) {
            guard case .confirmed(except: let indices) = reply.answer,
                indices.allSatisfy(share.entries.indices.contains)
            else {
                blockers.insert(reply.node)
                return false
            }
            if PlantedBug.ownersNeedNotHaveTheTombstone.isPlanted { continue }
            rejected.formUnion(indices.map { share.entries[$0] })
            if !indices.isEmpty { blockers.insert(reply.node) }
        }
        confirmed += batch.filter { !rejected.contains($0) }
        pending = pending.dropFirst(batch.count)
        return true
    }

    /// Handles the answers to a poll. Returns the lowest generation, or `nil` if the round is over.
    private mutating func checkSurveys(_ replies: [Reply], atLeast least: ReapGeneration = .first) -> ReapGeneration? {
        var generations: [NodeID: ReapGeneration] = [:]
        for case (let node, .surveyed(let survey)?) in replies {
            highestGeneration = max(highestGeneration, survey.generation)
            guard hasForgottenNothing(node, by: survey) else { continue }
            generations[node] = survey.generation
            leaveOutPartitions(usedBy: node, in: survey)
        }
        // A member that is further behind must not catch up in single steps, without a revalidation.
        let isInStep = { [highestGeneration] (generation: ReapGeneration) in
            generation >= least && generation.overlaps(highestGeneration)
        }
        let areInStep: Bool = noteBlockers(among: replies) { generations[$0.node].map(isInStep) ?? false }
        return areInStep && !partitions.isEmpty ? generations.values.min() : nil
    }

    /// Returns whether a member's store is sound, and has had no restart or other incident since its first survey.
    private func hasForgottenNothing(_ node: NodeID, by survey: StoreSurvey) -> Bool {
        survey.condition == .sound && survey.incidents == baselines[node]?.incidents
            && survey.used.capacity == view.partitionCount
    }

    /// Takes the partitions out of the round in which a member has objects without owning them.
    private mutating func leaveOutPartitions(usedBy node: NodeID, in survey: StoreSurvey) {
        if PlantedBug.straysDoNotDelayReaping.isPlanted { return }
        for partition in survey.used.intersection(partitions) where !view.isOwner(node, of: partition) {
            partitions.remove(partition)
            blockers.insert(node)
        }
    }

    /// Notes the members whose answers do not meet a condition, and returns whether all do.
    private mutating func noteBlockers(among replies: [Reply], unless condition: (Reply) -> Bool) -> Bool {
        let failed = replies.filter { !condition($0) }.map(\.node)
        blockers.formUnion(failed)
        return failed.isEmpty
    }
}
