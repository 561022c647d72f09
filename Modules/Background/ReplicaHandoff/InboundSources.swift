import PlantedBugs
import Ring
import StateMachines

/// The holders of the partitions that this node needs, and former ones that it has read, sorted by ID.
///
/// It decides what concerns several of them: which one to read next, and when enough have been read.
struct InboundSources: Sendable, RandomAccessCollection, MutableCollection {
    private var sources: [InboundSource] = []

    var startIndex: Int { 0 }
    var endIndex: Int { sources.count }

    subscript(index: Int) -> InboundSource {
        get { sources[index] }
        set { sources[index] = newValue }
    }

    // MARK: - What is wanted from whom

    /// Wants each partition that is needed and not claimed from all of its holders, and forgets what is not needed.
    mutating func update(needed: PartitionSet, claimed: PartitionSet, _ view: TransferView) {
        for index in indices {
            sources[index].wanted = .none(of: view.partitionCount)
        }
        for partition in needed.subtracting(claimed) {
            for holder in view.holders(of: partition) where holder != view.own {
                let index = addIfMissing(holder, partitionCount: view.partitionCount)
                if !sources[index].counts(for: partition) { sources[index].wanted.insert(partition) }
            }
        }
        for index in indices {
            sources[index].keepOnly(needed)
        }
        sources.removeAll { !$0.isActive && $0.wanted.isEmpty && $0.done.isEmpty }
    }

    private mutating func addIfMissing(_ node: NodeID, partitionCount: Int) -> Int {
        let index = sources.firstIndex { $0.node >= node } ?? endIndex
        if index == endIndex || sources[index].node != node {
            sources.insert(InboundSource(node: node, partitionCount: partitionCount), at: index)
        }
        return index
    }

    /// Stops reading partitions that are complete.
    mutating func skip(_ complete: PartitionSet) {
        for index in indices {
            sources[index].skip(complete)
        }
    }

    /// Forgets that partitions were read.
    mutating func readAgain(_ partitions: PartitionSet) {
        for index in indices {
            sources[index].readAgain(partitions)
        }
    }

    // MARK: - When a partition is complete

    /// Whether all reachable holders of a partition have been read, and their copies meet every write quorum.
    ///
    /// In a join with N=3, all three holders are read, or two if one is down.
    func isComplete(_ partition: PartitionID, _ view: TransferView) -> Bool {
        let holders = view.holders(of: partition).filter { $0 != view.own }
        var copies = 0
        for holder in holders {
            if let source = first(where: { $0.node == holder }), source.done.contains(partition) {
                if PlantedBug.partitionIsClaimedTooEarly.isPlanted { return true }
                if source.counts(for: partition) { copies += 1 }
            } else if view.isReachable(holder) {
                return false
            }
        }
        let owners = view.owners(of: partition).count
        guard view.held.contains(partition) else {
            return copies >= InboundTransfer.requiredCopies(owners: owners, holders: holders.count)
        }
        return copies >= DamageRepair.requiredCopies(owners: owners, otherHolders: holders.count)
    }

    // MARK: - Whom to pull from next

    /// The number of sources from which a batch is requested or being stored.
    var activeCount: Int { count(where: \.isActive) }

    /// Returns the source to pull from next: first those with an incomplete pass, then the one that has waited longest.
    ///
    /// - Parameter hasFreeStream: Whether one more source may become active.
    func next(at now: Instant, hasFreeStream: Bool, _ view: TransferView) -> Int? {
        func rank(_ index: Int) -> (Int, Instant) { (sources[index].pass.isEmpty ? 1 : 0, sources[index].readyAt) }
        let ready = indices.filter { index in
            let source = sources[index]
            return source.readyAt <= now && (hasFreeStream || source.isActive) && canPull(source, view)
        }
        return ready.min { rank($0) < rank($1) }
    }

    /// Whether a batch could be requested from a source, apart from delays and the limit of streams.
    func canPull(_ source: InboundSource, _ view: TransferView) -> Bool {
        guard source.isFree, !source.wanted.isEmpty, view.isReachable(source.node) else { return false }
        return !source.pass.isEmpty || !available(from: source, view).isEmpty
    }

    /// Begins the next pass over a source.
    ///
    /// Each entry should be sent by one holder only, so that the others find it among the known ones. So partitions
    /// that other holders could begin to send at the same time are divided among all of them.
    mutating func beginPass(at index: Int, _ view: TransferView, now: Instant) {
        let source = sources[index]
        let available = available(from: source, view)
        let idle = filter { $0.pass.isEmpty && $0.readyAt <= now && view.isReachable($0.node) }
        let share = available.filtered { partition in
            // Never empty: `source` is idle, and wants what is available.
            let candidates = idle.filter { $0.wanted.contains(partition) }
            return candidates[Int(partition.index) % candidates.count].node == source.node
        }
        sources[index].beginPass(over: share.isEmpty ? available : share, view)
    }

    /// Returns the partitions that can be read from a source, because no other pass or bulk copy has them.
    private func available(from source: InboundSource, _ view: TransferView) -> PartitionSet {
        var result = source.wanted
        for other in sources where view.isReachable(other.node) {
            if other.node != source.node { result.subtract(other.pass) }
            if let bulk = other.bulk { result.subtract(bulk.partitions) }
        }
        return result
    }
}
