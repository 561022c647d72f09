import PlantedBugs
import Ring
import StateMachines

/// Compares this node's copies with those of the other owners again and again, and merges the keys that differ.
///
/// ```
///  each peer:
///            due, reachable, free slot
///   waiting ───────────────────────────► comparing
///      ▲ ▲                                  │ │
///      │ └── complete: due after ½ to ¾ ────┘ │
///      │     of the period from its start     │
///      └──── failed: due after 1/12 of it ────┘
/// ```
/// The peer that has been due for the longest time comes first. A comparison covers the partitions that both nodes own
/// and hold. Transfers take care of the others.
///
/// Each object should cross a link between sites only once. So a node exchanges objects with one member of another site
/// at a time, and gives its hints up to a period first. What it gets from there, it passes on within its own site.
package struct ReplicaRepair: TransferMachine, Sendable {
    /// How far a peer has been compared since it was away, or since this node's start.
    enum Absence: Equatable, Sendable {
        case compared
        case open
        /// A comparison that begins at this time or later ends it.
        case comparing(since: Instant)
    }

    struct Peer: Sendable {
        let node: NodeID
        /// When the next comparison should begin. It is in the distant future during one, unless another was requested.
        var due: Instant
        var isReachable = true
        /// Whether an operator has asked for a comparison, and none that began since is complete.
        var isRequested = false
        /// When the last complete comparison began.
        var comparedAt: Instant?
        var divergence = Divergence()
        /// The number of comparisons that have failed since the last complete one.
        var failures = 0
        var absence: Absence = .compared
        /// Whether the absence has lasted since this node's start.
        var isAbsentSinceStart: Bool = false
    }

    /// The number of failures in a row after which the last result no longer counts, and no operator waits any longer.
    private static let failureLimit = 3

    private let configuration: RepairConfiguration
    private var generator: SeededGenerator
    private var tickets = TicketSource()
    private var throttle: Throttle
    private var comparisons: [Comparison] = []
    /// Whether requests of clients come first.
    private var isYielding = false
    private(set) var view: TransferView?
    /// The other members, sorted by ID.
    private(set) var peers: [Peer] = []
    /// Whether an operator has paused the repairs.
    package private(set) var isPaused = false
    private(set) var repairedCount = 0

    /// The next timeout, step or comparison.
    package private(set) var nextDeadline: Instant?

    /// Creates a state machine that does nothing before the first view.
    package init(configuration: RepairConfiguration = RepairConfiguration(), seed: UInt64) {
        self.configuration = configuration
        generator = SeededGenerator(seed: seed)
        throttle = Throttle(bytesPerSecond: configuration.bytesPerSecond)
    }

    /// Handles an event in O(members + partitions), plus O(n log n) for a report of n items.
    package mutating func receive(
        _ event: consuming TransferEvent, at now: Instant, into effects: inout Effects<TransferEffect>
    ) {
        switch event {
        case .viewChanged(let view):
            change(to: view, at: now)
        case .answered(let ticket, _, _), .failed(let ticket), .stored(let ticket, _):
            guard let index = comparisons.firstIndex(where: { $0.isWaiting(for: ticket) }) else { return }
            if comparisons[index].isMerging { noteCopies(from: comparisons[index].peer, at: now) }
            comparisons[index].receive(event, at: now, into: &effects)
        case .paused(let isPaused):
            isYielding = isPaused
        case .directed(.reap), .directed(.pauseReaping), .directed(.resumeReaping):
            return
        case .directed(let command):
            obey(command, at: now, into: &effects)
        case .viewAdopted, .returned, .inventory, .storedWithoutOwning, .hintAdded, .partitionDirtied, .damaged,
            .generationSeen:
            return
        }
        proceed(at: now, into: &effects)
    }

    /// Ends comparisons that have timed out, and starts what is due.
    package mutating func expire(at now: Instant, into effects: inout Effects<TransferEffect>) {
        guard let deadline = nextDeadline, deadline <= now else { return }
        for index in comparisons.indices {
            if case .waiting(let end) = comparisons[index].phase, end <= now { comparisons[index].abandon() }
        }
        proceed(at: now, into: &effects)
    }

    /// Whether a peer has been away, and was not compared since. O(members).
    package var awaitsComparison: Bool { peers.contains { $0.absence != .compared } }

    /// The peers with common partitions that have been away, and were not compared since. O(partitions) for each.
    package var uncompared: [NodeID] {
        peers.filter { $0.absence != .compared && view?.partitions(sharedWith: $0.node).isEmpty == false }.map(\.node)
    }

    /// The peers that were not compared since this node's start, and so may lack writes for which it has no hints.
    package var uncomparedSinceStart: [NodeID] { peers.filter(\.isAbsentSinceStart).map(\.node) }

    /// Makes the comparisons with peers due that have returned, and are ready for one.
    package mutating func compareWithReturnedPeers(at now: Instant, where isReady: (NodeID) -> Bool) {
        for index in peers.indices where peers[index].absence == .open && peers[index].isReachable {
            guard isReady(peers[index].node) else { continue }
            (peers[index].absence, peers[index].due, nextDeadline) = (.comparing(since: now), now, now)
        }
    }

    /// Notes that a peer's objects are being merged. If it is at another site, compares with the members of this one.
    package mutating func noteCopies(from node: NodeID, at now: Instant) {
        guard let view, view.isDistant(node), configuration.comparesAfterAbsence else { return }
        let due: Instant = now.advanced(by: configuration.settlingTime / 4)
        for index in peers.indices where !view.isDistant(peers[index].node) && peers[index].failures == 0 {
            peers[index].due = min(peers[index].due, due)
        }
        nextDeadline = min(nextDeadline ?? due, due)
    }

    private mutating func change(to view: TransferView, at now: Instant) {
        let isFirst: Bool = exchange(&self.view, with: view) == nil
        var known = peers[...]
        peers = view.members.filter { $0 != view.own }.map { node in
            known = known.drop { $0.node < node }
            var peer =
                known.first.flatMap { $0.node == node ? $0 : nil } ?? Peer(node: node, due: time(1...6, after: now))
            let isReachable = view.isReachable(node)
            if isReachable, !peer.isReachable {
                // Hints get a head start, because they need no search.
                peer.due = max(peer.due, now.advanced(by: retryDelay * (view.isDistant(node) ? 12 : 1)))
            }
            peer.isReachable = isReachable
            if isFirst || !isReachable, configuration.comparesAfterAbsence {
                peer.absence = .open
                if isFirst { peer.isAbsentSinceStart = true }
            }
            return peer
        }
        for (index, comparison) in comparisons.enumerated() {
            let lost = comparison.partitions.subtracting(view.partitions(sharedWith: comparison.peer))
            if !lost.isEmpty || !view.isReachable(comparison.peer) { comparisons[index].abandon() }
        }
    }

    private mutating func obey(_ command: RepairCommand, at now: Instant, into effects: inout Effects<TransferEffect>) {
        if command != .compare, isPaused != (command == .pause) {
            isPaused.toggle()
            effects.emit(.observe(.paused(isPaused)))
        }
        guard command != .pause else { return }
        for index in peers.indices {
            peers[index].due = min(peers[index].due, now)
            peers[index].isRequested = true
        }
    }

    private mutating func proceed(at now: Instant, into effects: inout Effects<TransferEffect>) {
        guard let view else { return }
        for index in comparisons.indices.reversed() {
            if isPaused { comparisons[index].endExchange(at: now) }
            guard case .ended(let isComplete) = comparisons[index].phase else { continue }
            finish(comparisons.remove(at: index), isComplete: isComplete, at: now, into: &effects)
        }
        while let index = nextPeer, peers[index].due <= now {
            begin(with: index, view, at: now)
        }
        // All that are ready take a step before the throttle is charged, so that none starves.
        var byteCount = 0
        for index in comparisons.indices {
            guard case .ready = comparisons[index].phase, deadline(of: index) <= now else { continue }
            byteCount += comparisons[index].start(epoch: view.epoch, &tickets, at: now, into: &effects)
        }
        throttle.charge(byteCount, at: now)
        let next = comparisons.indices.reduce(nextPeer.map { peers[$0].due } ?? .distantFuture) {
            min($0, deadline(of: $1))
        }
        nextDeadline = next == .distantFuture ? nil : next
    }

    /// The index of the peer to compare with next, or `nil` if there is none or no slot is free.
    private var nextPeer: Int? {
        guard comparisons.count < configuration.concurrency else { return nil }
        // Those with other sites wait for each other, and must leave room for the own site.
        let hasDistantSlot: Bool = 2 * comparisons.count(where: \.isDistant) < configuration.concurrency
        return peers.indices.lazy
            .filter { index in hasDistantSlot || view?.isDistant(peers[index].node) != true }
            .filter { index in peers[index].isReachable && !comparisons.contains { $0.peer == peers[index].node } }
            .min { peers[$0].due < peers[$1].due }
    }

    /// Returns when a comparison times out, or can take its next step.
    private func deadline(of index: Int) -> Instant {
        switch comparisons[index].phase {
        case .waiting(let end): end
        case .ready where comparisons[index].usesLink && comparisons[..<index].contains(where: \.usesLink):
            .distantFuture
        case .ready(let time) where !isYielding: comparisons[index].isExchanging ? max(time, throttle.readyAt) : time
        case .ready, .ended: .distantFuture
        }
    }

    private mutating func begin(with index: Int, _ view: TransferView, at now: Instant) {
        let node = peers[index].node
        let shared = view.partitions(sharedWith: node)
        guard !shared.isEmpty else {
            peers[index] = Peer(node: node, due: time(6...9, after: now))
            return
        }
        peers[index].due = .distantFuture
        comparisons.append(
            Comparison(
                of: shared, with: node, in: view.tokenSpace, configuration: configuration, seed: generator.next(),
                at: now))
        comparisons[comparisons.count - 1].isDistant = view.isDistant(node)
    }

    private mutating func finish(
        _ comparison: Comparison, isComplete: Bool, at now: Instant, into effects: inout Effects<TransferEffect>
    ) {
        let (repaired, remaining) = (comparison.repairedCount, comparison.divergence.count)
        repairedCount += repaired
        if repaired + remaining > 0 {
            effects.emit(.observe(.compared(with: comparison.peer, repaired: repaired, remaining: remaining)))
        }
        guard let index = peers.firstIndex(where: { $0.node == comparison.peer }) else { return }
        guard isComplete else {
            if PlantedBug.failedComparisonIsNotRepeated.isPlanted { return }
            // After a start, the two nodes have different views for a moment, and an operator may be waiting.
            var delay: Duration = retryDelay
            if case .comparing(let since) = peers[index].absence {
                delay = min(max(.nanoseconds(since.nanoseconds(to: now)), .milliseconds(20)), delay)
            }
            peers[index].due = now.advanced(by: delay)
            guard delay == retryDelay else { return }
            peers[index].failures += 1
            if peers[index].failures >= Self.failureLimit {
                (peers[index].comparedAt, peers[index].isRequested) = (nil, false)
            }
            if peers[index].failures == Self.failureLimit {
                effects.emit(.observe(.notCompared(with: comparison.peer)))
            }
            return
        }
        if case .comparing(let since) = peers[index].absence, since <= comparison.began, !isPaused || remaining == 0 {
            (peers[index].absence, peers[index].isAbsentSinceStart) = (.compared, false)
        }
        peers[index].failures = 0
        peers[index].comparedAt = comparison.began
        peers[index].divergence = comparison.divergence
        guard peers[index].due == .distantFuture else { return }
        peers[index].isRequested = false
        peers[index].due = time(6...9, after: comparison.began)
    }

    private var retryDelay: Duration {
        min(configuration.period ?? RepairConfiguration.standardPeriod, RepairConfiguration.standardPeriod) / 12
    }

    /// Returns a random time, some twelfths of the period later, so that the nodes do not all compare at once.
    private mutating func time(_ twelfths: ClosedRange<Int64>, after start: Instant) -> Instant {
        guard let period = configuration.period else { return .distantFuture }
        let twelfth = max(period.nanoseconds / 12, 1)
        let jitter = generator.below(UInt64((twelfths.upperBound - twelfths.lowerBound) * twelfth))
        return start.advanced(byNanoseconds: twelfths.lowerBound * twelfth + Int64(jitter))
    }
}
