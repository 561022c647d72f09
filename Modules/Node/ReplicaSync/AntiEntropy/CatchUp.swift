import PlantedBugs
import Ring
import StateMachines

/// Merges the copies of all other holders before this node's votes count, because its store may have forgotten some:
/// after each start, since the disk may be an old image, and after it has rebuilt or replaced a copy.
///
/// ```
///  each other holder:
///   resting ──► asking ── it has this node's view ──► asking again ── it has registers ──► comparing ──► merged
///      ▲           │                                       │  └──────── it has none ──────────┼───────────┘
///      └───────────┴──────────── no answer, or another view ──────────────────────────────────┘
/// ```
/// A holder with this node's view knows of its start, and so refuses the rounds that count on an earlier one. Only what
/// it reports from then on is complete. A cluster without registers pays two questions for each holder.
///
/// A holder that fails for `patience` is left out. So one that is down does not stop atomic operations for good when
/// another restarts, and a vote can be lost if that one's disk has gone back in time too. A record that is damaged at
/// a holder is never waited for: the holder may need this node's copies to restore it.
package struct CatchUp: Sendable {
    fileprivate enum Phase: Sendable {
        case resting(since: Instant, until: Instant)
        case asking(TransferTicket, until: Instant)
        case comparing(Comparison)
    }

    fileprivate struct Holder: Sendable {
        let node: NodeID
        /// The partitions of which this node has its copies.
        var merged: PartitionSet
        /// The partitions in doubt that it holds, apart from those.
        var wanted: PartitionSet
        var phase: Phase
        var knowsThisStart = false
        /// What it has left out of its answers in the last comparison.
        var leftOut: Set<Entry> = []
        /// The time that timeouts and earlier pauses have taken since the last merge.
        var lostTime = Duration.zero
        var retryDelay = Duration.milliseconds(10)
        var isOverdue = false
    }

    /// The default patience. A holder for which the node waits longer is ``overdue``.
    package static let standardPatience = Duration.seconds(10)

    /// The partitions for which this node's votes do not count yet.
    package private(set) var doubted: PartitionSet
    package private(set) var nextDeadline: Instant?
    /// How long a holder may fail before it is left out; `nil` for no limit.
    package let patience: Duration?

    private let configuration: RepairConfiguration
    private var generator: SeededGenerator
    /// It shares the way of its results with ``ReplicaRepair``.
    private var tickets = TicketSource(after: 1 << 62)
    private var view: TransferView?
    private var holders: [Holder] = []
    /// The partitions of which a holder was left out.
    private var trusted: PartitionSet
    /// The partitions that this node is about to give up. They stay in doubt until a view shows that.
    private var forsaken: PartitionSet

    /// Creates a machine that doubts all partitions. With a `patience` of `nil`, it waits for every holder.
    package init(partitionCount: Int, configuration: RepairConfiguration, patience: Duration?, seed: UInt64) {
        doubted = PlantedBug.restartedReplicaIsTrusted.isPlanted ? .none(of: partitionCount) : .all(of: partitionCount)
        (trusted, forsaken) = (.none(of: partitionCount), .none(of: partitionCount))
        var configuration = configuration
        configuration.requestTimeout = min(configuration.requestTimeout, max(patience ?? .seconds(60), .seconds(1)))
        self.configuration = configuration
        self.patience = patience
        generator = SeededGenerator(seed: seed)
    }

    /// The holders that have failed for longer than ``standardPatience``, and are still waited for.
    package var overdue: [NodeID] { holders.filter { $0.isOverdue && !$0.wanted.isEmpty }.map(\.node) }

    /// The holders whose copies are still to come, apart from those that are ``overdue``.
    package var expected: [NodeID] { holders.filter { !$0.wanted.isEmpty && !$0.isOverdue }.map(\.node) }

    /// The partitions for which the votes of this node count without any holder having been left out.
    package var complete: PartitionSet {
        view?.held.subtracting(doubted).subtracting(trusted) ?? .none(of: doubted.capacity)
    }

    /// Doubts all partitions again: those that this node is about to give up, for as long as it holds them.
    package mutating func restart(forsaking partitions: PartitionSet, at now: Instant) {
        forsaken.formUnion(partitions)
        nextDeadline = now
        (doubted, trusted, holders) = (.all(of: doubted.capacity), .none(of: doubted.capacity), [])
        review(at: now)
    }

    /// Doubts all partitions again.
    package mutating func restart(at now: Instant, into effects: inout Effects<TransferEffect>) {
        restart(forsaking: forsaken, at: now)
        expire(at: now, into: &effects)
    }

    /// Handles a view, or a result.
    package mutating func receive(_ event: TransferEvent, at now: Instant, into effects: inout Effects<TransferEffect>)
    {
        switch event {
        case .viewChanged(let next):
            view = next
            review(at: now)
        case .answered(let ticket, _, _), .failed(let ticket), .stored(let ticket, _):
            guard let index = holders.firstIndex(where: { $0.isWaiting(for: ticket) }) else { return }
            handle(event, of: index, at: now, into: &effects)
        default:
            return
        }
        expire(at: now, into: &effects)
    }

    /// Takes the steps that are due.
    package mutating func expire(at now: Instant, into effects: inout Effects<TransferEffect>) {
        var hasMerged = false
        for index in holders.indices where deadline(of: holders[index]) <= now && !holders[index].wanted.isEmpty {
            advance(index, at: now, into: &effects)
            hasMerged = hasMerged || holders[index].wanted.isEmpty
        }
        if hasMerged { review(at: now) }
        let next = holders.lazy.filter { !$0.wanted.isEmpty }.map(deadline).min()
        nextDeadline = next == .distantFuture ? nil : next
    }

    /// Finds out what is still wanted of whom, and ends the doubts about the other partitions. O(partitions).
    private mutating func review(at now: Instant) {
        guard let view else { return }
        (trusted, forsaken) = (trusted.intersection(view.held), forsaken.intersection(view.held))
        guard !doubted.isEmpty else { return }
        let none = PartitionSet.none(of: doubted.capacity)
        holders.removeAll { !view.isMember($0.node) }
        for index in holders.indices {
            // While nothing was wanted of it, no time was lost.
            if holders[index].wanted.isEmpty { holders[index].note(merged: none, at: now) }
            holders[index].wanted = none
        }
        // A partition that this node does not hold is pulled before its copy counts.
        let candidates = doubted.intersection(view.held).subtracting(forsaken)
        doubted = forsaken
        for partition in candidates {
            for node in view.holders(of: partition) where node != view.own {
                let index = holders.firstIndex { $0.node == node } ?? holders.count
                if index == holders.count {
                    holders.append(
                        Holder(node: node, merged: none, wanted: none, phase: .resting(since: now, until: now)))
                }
                guard !holders[index].merged.contains(partition) else { continue }
                holders[index].wanted.insert(partition)
                doubted.insert(partition)
            }
        }
        for index in holders.indices where !view.isReachable(holders[index].node) { fail(index, at: now) }
        if doubted.isEmpty { holders = [] }
    }

    private func deadline(of holder: Holder) -> Instant {
        switch holder.phase {
        case .resting(_, let end):
            let retry = view?.isReachable(holder.node) == true ? end : .distantFuture
            return min(retry, endOfPatience(with: holder), overdueTime(of: holder))
        case .asking(_, let end):
            return end
        case .comparing(let comparison):
            switch comparison.phase {
            case .ready(let time), .waiting(let time): return time
            case .ended: return .zero
            }
        }
    }

    private func endOfPatience(with holder: Holder) -> Instant {
        patience.map(holder.time) ?? .distantFuture
    }

    private func overdueTime(of holder: Holder) -> Instant {
        holder.isOverdue ? .distantFuture : holder.time(ofFailureFor: Self.standardPatience)
    }

    private mutating func advance(_ index: Int, at now: Instant, into effects: inout Effects<TransferEffect>) {
        guard let view else { return }
        switch holders[index].phase {
        case .resting where endOfPatience(with: holders[index]) <= now:
            trusted.formUnion(holders[index].wanted)
            holders[index].note(merged: holders[index].wanted, at: now)
        case .resting where overdueTime(of: holders[index]) <= now:
            holders[index].isOverdue = true
        case .resting(let since, _):
            holders[index].lostTime += .nanoseconds(since.nanoseconds(to: now))
            let ticket = tickets.next()
            holders[index].phase = .asking(ticket, until: now.advanced(by: configuration.requestTimeout))
            effects.emit(
                .send(CopyQuery.survey(since: .max).request(under: view.epoch), to: holders[index].node, ticket))
        case .asking:
            timeOut(index, at: now)
        case .comparing(var comparison):
            guard case .ready = comparison.phase else { return timeOut(index, at: now) }
            _ = comparison.start(epoch: view.epoch, &tickets, at: now, into: &effects)
            holders[index].phase = .comparing(comparison)
        }
    }

    private mutating func handle(
        _ result: TransferEvent, of index: Int, at now: Instant, into effects: inout Effects<TransferEffect>
    ) {
        guard let view else { return }
        let holder = holders[index]
        if case .comparing(var comparison) = holder.phase {
            comparison.receive(result, at: now, into: &effects)
            holders[index].phase = .comparing(comparison)
            guard case .ended(let isComplete) = comparison.phase else { return }
            holders[index].leftOut = isComplete ? comparison.leftOut : []
            guard isComplete else {
                if comparison.repairedCount > 0 { holders[index].lostTime = .zero }
                return fail(index, at: now)
            }
            // The next comparison shows whether a key that was left out is being written, or is damaged.
            let merged = comparison.partitions.filtered { !comparison.divergence.contains($0) }
            if !merged.isEmpty { holders[index].note(merged: merged, at: now) }
            if comparison.divergence.count > 0 { fail(index, at: now) }
            return review(at: now)
        }
        guard case .surveyed(let survey) = CopyQuery.result(in: result)?.reply.answer else {
            return fail(index, at: now)
        }
        if !holder.knowsThisStart {
            guard survey.adoptedEpoch == view.epoch else {
                effects.emit(.exchangeNeeded(with: holder.node))
                return fail(index, at: now)
            }
            (holders[index].knowsThisStart, holders[index].phase) = (true, .resting(since: now, until: now))
        } else if survey.hasRegisters, !holder.wanted.isEmpty {
            holders[index].phase = .comparing(
                Comparison(
                    of: holder.wanted, with: holder.node, in: view.tokenSpace, configuration: configuration,
                    seed: generator.next(), at: now, isCatchingUp: true, leftOutBefore: holder.leftOut))
        } else {
            holders[index].note(merged: holder.wanted, at: now)
            review(at: now)
        }
    }

    private mutating func timeOut(_ index: Int, at now: Instant) {
        holders[index].lostTime += configuration.requestTimeout
        fail(index, at: now)
    }

    private mutating func fail(_ index: Int, at now: Instant) {
        let delay = holders[index].retryDelay
        let since = if case .resting(let since, _) = holders[index].phase { since } else { now }
        holders[index].phase = .resting(since: since, until: now.advanced(by: delay))
        holders[index].retryDelay = min(delay * 2, .milliseconds(500))
    }
}

extension CatchUp.Holder {
    fileprivate func isWaiting(for ticket: TransferTicket) -> Bool {
        switch phase {
        case .resting: false
        case .asking(let expected, _): ticket == expected
        case .comparing(let comparison): comparison.isWaiting(for: ticket)
        }
    }

    /// Returns when it will have failed for this long, if it rests.
    fileprivate func time(ofFailureFor duration: Duration) -> Instant {
        guard case .resting(let since, _) = phase else { return .distantFuture }
        return since.advanced(by: max(duration - lostTime, .zero))
    }

    fileprivate mutating func note(merged partitions: PartitionSet, at now: Instant) {
        merged.formUnion(partitions)
        wanted.subtract(partitions)
        (phase, lostTime, isOverdue) = (.resting(since: now, until: now), .zero, false)
    }
}
