import PlantedBugs
import Ring

/// Finds the entries in which two nodes differ, by putting the same queries to both.
///
/// ```
///   narrowing: all partitions, runs of 32, single ones, and those again after the settling time
///       │
///       ▼ for each group of the partitions that differ
///   decoding ── complete ──► rechecking ── neither digest has changed ──► found ──► next page or group
///       │ too much differs       │ otherwise                                ▲
///       ▼                        ▼                                          │
///   listing ─── a page ────► confirming ── what still differs ──────────────┘
/// ```
struct DifferenceSearch: Sendable {
    /// What the search needs next.
    enum Step: Equatable, Sendable {
        /// Put ``DifferenceSearch/query`` to both nodes, now or after the settling time.
        case ask(afterSettling: Bool)
        /// These entries differ. Call ``proceed()`` for more.
        case found(Difference)
        case done
        /// A report does not fit its query.
        case failed
    }

    /// The digests of the local and the remote entries of a group.
    private typealias Digests = (local: UInt64, remote: UInt64)

    private enum Phase: Sendable {
        case narrowing(groupSize: Int, isLast: Bool)
        case decoding(Range<Int>)
        case rechecking(Difference)
        case listing(from: UInt64)
        case confirming(Difference)
    }

    private static let fanout = 32
    /// The number of entries that one query for cells should read at most, which takes about 0.2 seconds.
    private static let groupEntryLimit = 1 << 20

    private let configuration: RepairConfiguration
    private let space: TokenSpace
    let seed: UInt64
    /// Whether a difference only counts if it lasts, so that writes in flight are left out.
    private let settles: Bool
    private var phase: Phase
    /// The partitions that may differ, without the current group.
    private var suspects: PartitionSet
    private var group: PartitionSet
    private var groupLimit = 1
    /// The number of cells to request at first for each partition. Differences are spread evenly, so each group
    /// predicts the next.
    private var cellsPerPartition = 1.5
    private var decoder: DifferenceDecoder<Entry>
    /// The digests of the entries that the last cells encode.
    private var digests: Digests = (0, 0)
    /// Whether entries of the group were written between two batches of cells.
    private var isChanging = false
    /// The token at which the listing of the group continues, if there is one.
    private var nextPage: UInt64?

    init(
        _ partitions: PartitionSet, in space: TokenSpace, configuration: RepairConfiguration, seed: UInt64,
        settles: Bool = true
    ) {
        self.settles = settles
        self.configuration = configuration
        self.space = space
        self.seed = seed
        suspects = partitions
        group = .none(of: partitions.capacity)
        phase = .narrowing(groupSize: partitions.count, isLast: false)
        decoder = DifferenceDecoder(seed: seed)
    }

    /// The query that the search waits for.
    var query: CopyQuery {
        switch phase {
        case .narrowing(let groupSize, _): .digests(suspects, groupSize: groupSize)
        case .decoding(let range): .cells(group, range, seed: seed)
        case .rechecking: .digests(group, groupSize: group.count)
        case .listing(let from): .list(group, from: from, limit: configuration.scanLimit)
        case .confirming(let difference): .missing(difference.entries)
        }
    }

    /// Handles the reports of both nodes.
    mutating func handle(local: CopyReport, remote: CopyReport) -> Step {
        switch (phase, local, remote) {
        case (.narrowing(let size, let isLast), .digests(let ours, let count), .digests(let theirs, let theirCount))
        where ours.count == theirs.count:
            let entriesPerPartition = max(max(count, theirCount) / suspects.count, 1)
            groupLimit = min(max(Self.groupEntryLimit / entriesPerPartition, 1), CopyQuery.partitionLimit)
            return narrow(to: zip(ours, theirs).map(!=), groupSize: size, isLast: isLast)
        case (
            .decoding(let range), .cells(let ours, let digest, let count), .cells(let theirs, let other, let theirCount)
        ):
            return decode(range, (ours, theirs), of: (digest, other), entryCounts: (count, theirCount))
        case (.rechecking(let difference), .digests(let ours, _), .digests(let theirs, _)):
            let isUnchanged = ours == [digests.local] && theirs == [digests.remote]
            return isUnchanged ? .found(difference) : ask(.confirming(difference))
        case (.listing(let from), .listed(let ours, let next), .listed(let theirs, let theirNext)):
            // Both listings are complete up to the earlier end.
            nextPage = [next, theirNext].compactMap { $0 }.min()
            if PlantedBug.listingSkipsToTheLaterEnd.isPlanted { nextPage = next }
            guard nextPage.map({ $0 > from }) ?? true, theirNext == nil || theirs.count >= configuration.scanLimit
            else { return .failed }
            return check(Difference(local: ours.filter(isInScope), remote: theirs.filter(isInScope)), Phase.confirming)
        case (.confirming(let difference), .missing(let ours), .missing(let theirs)):
            return .found(difference.confirmed(missingLocally: ours, missingRemotely: theirs))
        default:
            return .failed
        }
    }

    /// Continues with the next page of a listing, or with the next group of partitions.
    mutating func proceed() -> Step {
        if let from = nextPage.take() { return ask(.listing(from: from)) }
        guard !suspects.isEmpty else { return .done }
        group = .none(of: suspects.capacity)
        for partition in suspects.prefix(groupLimit) {
            group.insert(partition)
        }
        suspects.subtract(group)
        isChanging = false
        return ask(.decoding(0..<min(Int(cellsPerPartition * Double(group.count)) + 3, configuration.cellLimit)))
    }

    private mutating func narrow(to differs: [Bool], groupSize: Int, isLast: Bool) -> Step {
        for (position, partition) in suspects.enumerated() where !differs[position / groupSize] {
            suspects.remove(partition)
        }
        guard !suspects.isEmpty, !isLast, settles || groupSize > 1 else { return proceed() }
        // Under load, most partitions that differ do so only for a moment. A second look saves reading their entries.
        let next = Phase.narrowing(groupSize: groupSize > Self.fanout ? Self.fanout : 1, isLast: groupSize == 1)
        return ask(next, afterSettling: groupSize == 1)
    }

    private mutating func decode(
        _ range: Range<Int>, _ cells: (local: [Cell<Entry>], remote: [Cell<Entry>]), of digests: Digests,
        entryCounts: (local: Int, remote: Int)
    ) -> Step {
        if range.lowerBound == 0 {
            decoder = DifferenceDecoder(seed: seed)
            self.digests = digests
        } else if digests != self.digests {
            // These cells do not belong to the earlier ones. From now on, each batch has to stand alone.
            isChanging = true
            return ask(.decoding(0..<range.upperBound))
        }
        switch decoder.append(local: cells.local, remote: cells.remote) {
        case .complete:
            let difference = Difference(
                onlyLocal: decoder.onlyLocal.filter(isInScope), onlyRemote: decoder.onlyRemote.filter(isInScope))
            cellsPerPartition = 1.35 * Double(difference.entries.count) / Double(group.count)
            return check(difference, Phase.rechecking)
        case .incomplete:
            // Up to half as many cells as entries cost less than a listing. That covers a sixth of the keys.
            let worthwhile = max(entryCounts.local / 2, 64)
            let limit = min(worthwhile, configuration.cellLimit)
            let needed = max(range.upperBound + 1, abs(entryCounts.local - entryCounts.remote))
            if needed <= limit {
                return ask(
                    .decoding((isChanging ? 0..<(2 * range.upperBound) : decoder.nextBatch).clamped(to: 0..<limit)))
            }
            if PlantedBug.largeDifferenceIsSkipped.isPlanted { return proceed() }
            guard needed <= worthwhile, group.count > 1 else { return ask(.listing(from: 0)) }
            // Only the limit of a message is in the way, so smaller groups will do.
            groupLimit = max(group.count / 4, 1)
            suspects.formUnion(group)
            return proceed()
        case .inconsistent:
            return ask(.listing(from: 0))
        }
    }

    /// Returns whether an entry belongs to the current group and page. A faulty peer may name any.
    private func isInScope(_ entry: Entry) -> Bool {
        group.contains(space.partition(of: entry.token)) && nextPage.map { entry.token < $0 } ?? true
    }

    /// Looks at a difference again when the writes that were in flight have arrived.
    private mutating func check(_ difference: Difference, _ phase: (Difference) -> Phase) -> Step {
        if difference.isEmpty { return proceed() }
        return settles ? ask(phase(difference), afterSettling: true) : .found(difference)
    }

    private mutating func ask(_ next: Phase, afterSettling: Bool = false) -> Step {
        phase = next
        return .ask(afterSettling: afterSettling)
    }
}
