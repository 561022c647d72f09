import Ring
import StateMachines

/// Sends the entries of a partition to other nodes, the targets: every entry is offered to each of them, first in a
/// digest and if that differs in a list, and then delivered to those that lack it.
///
/// ```
///   ready ─► scanning ─► offering ─► ready ─► loading ─► delivering ─┐
///     ▲          │            │        ▲                             │ more entries are wanted
///     │          │ end        │        └─────────────────────────────┤
///     │          ▼            └─────────────► batchDone ◄────────────┘
///     │        ended                             │
///     └──────────────────────────────────────────┘ resume
/// ```
/// It stops before each read of the store, so that its owner can throttle it, and after each batch, so that its owner
/// can drop the entries that every target has confirmed. A target that fails gets nothing more, and from then on no
/// entry is confirmed by every target. In memory are a listing of at most `scanLimit` entries and one loaded batch.
struct PartitionPush: Sendable {
    enum Phase: Equatable, Sendable {
        /// The next listing or the next wanted entries can be read.
        case ready
        case scanning(TransferTicket)
        case offering
        case loading(TransferTicket)
        case delivering
        /// Every target has replied about every entry of the listing.
        case batchDone
        /// The whole partition was processed, or the store or every target failed.
        case ended
    }

    /// How a push has gone.
    enum Outcome: Sendable {
        /// Every target has every entry that was listed, apart from damaged ones (``hasDamagedEntries``).
        case confirmed
        /// An entry that a target lacks was changed or dropped since it was listed, so another push is needed.
        case changed
        /// The store or a target has failed.
        case failed
    }

    /// What a target is sent for a listing, in this order. It may skip any of them.
    enum Message: Sendable {
        /// The digest of the listing. The target says whether it has the same entries (``DigestAnswer``).
        case digest
        /// The listing. The target says which entries it lacks.
        case list
        /// The entries with these indices in the listing. The target says that it has stored them.
        case entries([Int])
    }

    struct Target: Sendable {
        let node: NodeID
        var hasFailed = false
        var request: (message: Message, ticket: TransferTicket, deadline: Instant)?
        /// The indices in the listing of the entries that the target lacks and has not been sent, in ascending order.
        var wanted: ArraySlice<Int> = []
    }

    /// What a step needs to create effects.
    struct Environment {
        let now: Instant
        let epoch: RingEpoch
        let partitionCount: Int
        let configuration: TransferConfiguration

        init(_ view: TransferView, _ configuration: TransferConfiguration, at now: Instant) {
            self.now = now
            epoch = view.epoch
            partitionCount = view.partitionCount
            self.configuration = configuration
        }
    }

    /// The shortest listing whose digest is offered first. A shorter list takes about as many bytes.
    private static let digestThreshold = 3

    let partition: PartitionID
    private(set) var phase = Phase.ready
    private(set) var targets: [Target]
    /// How the push has gone so far.
    private(set) var outcome = Outcome.confirmed
    /// Whether the disk has failed to read an entry that a target lacks.
    private(set) var hasFailedRead = false
    /// Whether an entry that a target lacks is damaged. Until it is repaired, another push has the same result.
    private(set) var hasDamagedEntries = false
    /// The size of the loaded entries for which the throttle has not been charged.
    private(set) var loadedByteCount = 0

    /// The entries of the listing that a target lacks, and that are damaged for good.
    private(set) var destroyed: [OfferRequest.Entry] = []
    private var listing: [OfferRequest.Entry] = []
    /// The number of targets that have confirmed each entry of the listing.
    private var confirmations: [Int] = []
    /// The indices in the listing of the entries that a target lacks and that have not been loaded, in ascending order.
    private var toLoad: ArraySlice<Int> = []
    private var nextToken: UInt64?

    init(partition: PartitionID, targets: [NodeID], from first: UInt64) {
        self.partition = partition
        self.targets = targets.map { Target(node: $0) }
        nextToken = first
    }

    /// Whether every target has confirmed every entry.
    var isComplete: Bool { phase == .ended && outcome == .confirmed && !hasDamagedEntries }

    /// The entries of the listing that every target has confirmed. Complete after a batch.
    var confirmed: [OfferRequest.Entry] {
        listing.indices.filter { confirmations[$0] == targets.count }.map { listing[$0] }
    }

    var nextDeadline: Instant? {
        var earliest: Instant?
        for index in targets.indices {
            guard let deadline = targets[index].request?.deadline else { continue }
            earliest = earliest.map { min($0, deadline) } ?? deadline
        }
        return earliest
    }

    func owns(_ ticket: TransferTicket) -> Bool {
        switch phase {
        case .scanning(ticket), .loading(ticket): true
        case .offering, .delivering: targets.contains { $0.request?.ticket == ticket }
        default: false
        }
    }

    /// Returns the size of the entries that were loaded since the last call.
    mutating func takeLoadedByteCount() -> Int {
        defer { loadedByteCount = 0 }
        return loadedByteCount
    }

    /// Starts the next read of the store if the phase is `ready`.
    mutating func proceed(
        _ environment: Environment, _ tickets: inout TicketSource, into effects: inout Effects<TransferEffect>
    ) {
        guard phase == .ready else { return }
        let ticket = tickets.next()
        if !toLoad.isEmpty {
            phase = .loading(ticket)
            effects.emit(
                .store(
                    .loadEntries(toLoad.map { listing[$0] }, byteLimit: environment.configuration.batchBytes), ticket))
        } else if let nextToken {
            phase = .scanning(ticket)
            var partitions = PartitionSet.none(of: environment.partitionCount)
            partitions.insert(partition)
            effects.emit(
                .store(.scan(partitions, from: nextToken, limit: environment.configuration.scanLimit), ticket))
        } else {
            phase = .ended
        }
    }

    /// Continues after a batch.
    mutating func resume() {
        guard phase == .batchDone else { return }
        listing = []
        destroyed = []
        confirmations = []
        phase = nextToken == nil || targets.allSatisfy(\.hasFailed) ? .ended : .ready
    }

    /// Ends the push because the store failed.
    mutating func abandon() {
        outcome = .failed
        phase = .ended
    }

    /// Handles the result of an effect of this push.
    mutating func receive(
        _ event: TransferEvent, _ environment: Environment, _ tickets: inout TicketSource,
        into effects: inout Effects<TransferEffect>
    ) {
        switch (event, phase) {
        case (.stored(_, .scanned(let entries, let next)), .scanning):
            handleListing(entries, next: next, environment, &tickets, into: &effects)
        case (.stored(_, .loaded(let entries, let byteCount)), .loading):
            deliver(entries, byteCount: byteCount, environment, &tickets, into: &effects)
        case (.stored, .scanning), (.stored, .loading):
            abandon()
        case (.answered(let ticket, let response, _), .offering), (.answered(let ticket, let response, _), .delivering):
            guard let index = targets.firstIndex(where: { $0.request?.ticket == ticket }) else { return }
            handle(response, from: index, environment, &tickets, into: &effects)
            finishRound()
        case (.failed(let ticket), .offering), (.failed(let ticket), .delivering):
            guard let index = targets.firstIndex(where: { $0.request?.ticket == ticket }) else { return }
            fail(index)
            finishRound()
        default:
            break
        }
    }

    /// Handles timeouts of requests.
    mutating func expire(at now: Instant) {
        for index in targets.indices {
            if let request = targets[index].request, request.deadline <= now {
                fail(index)
            }
        }
        finishRound()
    }

    private mutating func handleListing(
        _ entries: [OfferRequest.Entry], next: UInt64?, _ environment: Environment, _ tickets: inout TicketSource,
        into effects: inout Effects<TransferEffect>
    ) {
        let advances = next.map { next in nextToken.map { $0 < next } ?? false } ?? true
        guard advances, entries.count <= HandoffLimits.offerEntries else {
            abandon()
            return
        }
        nextToken = next
        listing = entries
        confirmations = [Int](repeating: 0, count: entries.count)
        guard !entries.isEmpty else {
            phase = next == nil ? .ended : .ready
            return
        }
        phase = .offering
        for index in targets.indices where !targets[index].hasFailed {
            let asDigest = entries.count >= Self.digestThreshold
            offer(to: index, asDigest: asDigest, environment, &tickets, into: &effects)
        }
        finishRound()
    }

    private mutating func offer(
        to index: Int, asDigest: Bool, _ environment: Environment, _ tickets: inout TicketSource,
        into effects: inout Effects<TransferEffect>
    ) {
        let offer = OfferRequest(partition: partition, entries: listing, epoch: environment.epoch)
        if asDigest, let digest = OfferDigest(of: offer) {
            send(.digest, as: .offerDigest(digest), to: index, environment, &tickets, into: &effects)
        } else {
            send(.list, as: .offer(offer), to: index, environment, &tickets, into: &effects)
        }
    }

    private mutating func deliver(
        _ loaded: [LoadedEntry], byteCount: Int, _ environment: Environment, _ tickets: inout TicketSource,
        into effects: inout Effects<TransferEffect>
    ) {
        guard !loaded.isEmpty, loaded.count <= toLoad.count else {
            abandon()
            return
        }
        loadedByteCount += byteCount
        let positions = toLoad.prefix(loaded.count)
        toLoad = toLoad.dropFirst(loaded.count)
        phase = .delivering
        destroyed += zip(positions, loaded).filter { $1 == .unreadable }.map { listing[$0.0] }
        hasDamagedEntries = hasDamagedEntries || loaded.contains(.unreadable)
        if loaded.contains(.failedRead) { (outcome, hasFailedRead) = (.failed, true) }
        for index in targets.indices {
            var batch: [TransferEntry] = []
            var inFlight: [Int] = []
            for (position, entry) in zip(positions, loaded) where targets[index].wanted.first == position {
                targets[index].wanted.removeFirst()
                if case .found(let entry) = entry {
                    batch.append(entry)
                    inFlight.append(position)
                }
            }
            guard !batch.isEmpty, !targets[index].hasFailed else { continue }
            let delivery = HandoffRequest.deliver(entries: batch, epoch: environment.epoch)
            send(.entries(inFlight), as: delivery, to: index, environment, &tickets, into: &effects)
        }
        finishRound()
    }

    private mutating func send(
        _ message: Message, as request: HandoffRequest, to index: Int, _ environment: Environment,
        _ tickets: inout TicketSource, into effects: inout Effects<TransferEffect>
    ) {
        let ticket = tickets.next()
        let entries: [TransferEntry] = if case .deliver(let entries, _) = request { entries } else { [] }
        let deadline = environment.now.advanced(by: environment.configuration.timeout(delivering: entries))
        targets[index].request = (message, ticket, deadline)
        effects.emit(.send(request, to: targets[index].node, ticket))
    }

    private mutating func handle(
        _ response: HandoffResponse, from index: Int, _ environment: Environment, _ tickets: inout TicketSource,
        into effects: inout Effects<TransferEffect>
    ) {
        guard let message = targets[index].request?.message else { return }
        targets[index].request = nil
        switch (message, response) {
        case (_, .differentView):
            effects.emit(.exchangeNeeded(with: targets[index].node))
            fail(index)
        case (.digest, _):
            switch DigestAnswer(response) {
            case .same: confirm(listing.indices)
            case .needsList: offer(to: index, asDigest: false, environment, &tickets, into: &effects)
            case nil: fail(index)
            }
        case (.list, .wanted(let positions)):
            let wanted = Set(positions)
            guard wanted.count == positions.count, positions.allSatisfy({ listing.indices.contains($0) }) else {
                return fail(index)
            }
            targets[index].wanted = positions.sorted()[...]
            confirm(listing.indices.filter { !wanted.contains($0) })
        case (.entries(let positions), .delivered):
            confirm(positions)
        default:
            fail(index)
        }
    }

    /// Notes that one more target has these entries of the listing on disk.
    private mutating func confirm(_ positions: some Sequence<Int>) {
        for position in positions { confirmations[position] += 1 }
    }

    private mutating func fail(_ index: Int) {
        targets[index].request = nil
        targets[index].hasFailed = true
        targets[index].wanted = []
        outcome = .failed
    }

    /// When every target has replied, prepares the next load or ends the batch.
    private mutating func finishRound() {
        guard phase == .offering || phase == .delivering, targets.allSatisfy({ $0.request == nil }) else { return }
        if phase == .offering {
            toLoad = Set(targets.flatMap(\.wanted)).sorted()[...]
        } else {
            // Entries that only a failed target lacks need not be loaded.
            let wanted = Set(targets.flatMap(\.wanted))
            toLoad = toLoad.filter { wanted.contains($0) }[...]
        }
        if toLoad.isEmpty {
            // Without a failure, an entry that is not damaged stays unconfirmed only if it was gone when it was loaded.
            let unconfirmedCount = confirmations.count { $0 < targets.count }
            if outcome == .confirmed, unconfirmedCount > destroyed.count { outcome = .changed }
            phase = .batchDone
        } else {
            phase = .ready
        }
    }
}
