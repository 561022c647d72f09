import Causality
import PlantedBugs
import StateMachines

/// Removes the dead pages of groups without tombstones, which could not be reaped while a member is down.
///
/// No head names such a page again, so a copy that returns only wastes space, until a full sweep. But a replica that
/// gets repairs and no writes would return every page. So a copy that was discarded lately becomes a tombstone when it
/// arrives again, and repair takes that to its source.
struct PageDiscarder {
    /// It is not a node, so a discard needs no epoch, and all stores make the same tombstone of a copy.
    private static let actor: ActorID = ActorID(node: NodeID(high: 0, low: 0), epoch: 1)
    private static let dot: Dot = Dot(actor: actor, counter: 1)
    /// What a coordinator sends to the other replicas. To a store that merges it, it is a delete of nothing.
    private static let order: Object = Object(Sibling(dot: dot, timestamp: .zero, content: .tombstone))
    /// The most hashes that a `Set` keeps in 1 MiB.
    private static let hashLimit: Int = 3 << 15

    /// The coordinator's result of a discard.
    static let coordinated: PreparedOperation = .written(object: order, dot: dot)

    /// The hashes of the last copies that were discarded, and of as many before them. Never iterated.
    private var recent: Set<UInt64> = []
    private var earlier: Set<UInt64> = []

    /// Returns whether the object of a write tells a replica to discard a page.
    static func isOrder(_ object: Object, for key: ByteBuffer) -> Bool {
        ClosedKeys.isPage(key) && object.isSameState(as: order)
    }

    /// Drops the copy of a page, even a damaged one.
    mutating func discard(token: UInt64, key: ByteBuffer, in batch: inout Batch) throws(StorageFailure) {
        let sequence: UInt64?
        let hash: UInt64?
        if let entry = batch.entry(ofValueAt: token, key: key) {
            sequence = entry.sequence
            hash = entry.hash
        } else {
            let copy = try batch.localCopy(token: token, key: key)
            // A tombstone stays for its round of reaping, in which all owners have to confirm it.
            guard !copy.isNew, copy.object?.isDeleted(at: 0) != true else { return }
            sequence = copy.sequence
            hash = copy.object?.hash(key: key)
        }
        guard batch.hasRoom(for: key.readableBytes, .delete) else { throw .full }
        batch.drop(token: token, key: key, replacing: sequence)
        guard let hash, !PlantedBug.discardedPageReturns.isPlanted else { return }
        if recent.count == Self.hashLimit { earlier = exchange(&recent, with: []) }
        recent.insert(hash & Self.hashMask)
    }

    /// Returns the tombstone to merge in place of another node's copy, if this store has discarded the same one lately.
    func tombstone(replacing incoming: Object, key: ByteBuffer) -> Object? {
        guard ClosedKeys.isPage(key) else { return nil }
        let hash = incoming.hash(key: key) & Self.hashMask
        guard recent.contains(hash) || earlier.contains(hash) else { return nil }
        // The counter comes from another node.
        guard incoming.context.highestCounter(of: Self.actor) < Dot.counterLimit else { return nil }
        var object = incoming
        object.write(.tombstone, timestamp: .zero, seeing: .everythingHere, as: Self.actor)
        return object
    }

    private static var hashMask: UInt64 { PlantedBug.livePagePassesAsDiscarded.isPlanted ? 0xff : .max }
}
