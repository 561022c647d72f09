import PlantedBugs
import StateMachines

/// The epoch that a node's record of a key has after something is stored in it: the previous one or a fresh one.
///
/// A new dot's counter is one more than the highest in the local record. So if a record was lost, or reverted to an
/// older state, the node would issue the same dots again: a new write would be taken for an old one, and dropped
/// wherever the old one had been replaced. A node cannot tell from its own data what it has forgotten. With a fresh
/// epoch it becomes a new actor, whose dots are all unused.
///
/// The rule applies to *every* store operation, not only to writes that the node coordinates. A replicated write
/// restores a part of what was lost, including the node's own dots, and the next coordinated write would find a record
/// and continue counting from there. In 40,000 simulated histories with data loss, acknowledged writes were lost in
/// 2,887 without epochs, in 7 with the rule at coordinated writes alone, and in none with this rule (riak_kv#679,
/// #1094, #1643). `AmnesiaTests` repeats the experiment.
///
/// A record that is overwritten unread gets the epoch 0, which only puts off the fresh one.
///
/// The epoch is local metadata of the record. It is not part of the object's canonical form, hash or wire format, and
/// appears in the context only once the node has issued a dot in it. Compaction keeps it; transfers do not include it.
@frozen
public enum KeyEpoch: Hashable, Sendable {
    /// The record keeps this epoch.
    case keep(UInt64)
    /// The record needs a new epoch from the ``EpochAllocator``.
    case fresh

    /// Decides which epoch a record has after a store operation.
    ///
    /// - Parameters:
    ///   - node: The node that stores the record.
    ///   - local: The context and epoch of its record before the operation, or `nil` if there is none: the key is new,
    ///     or its record was reaped, lost or damaged. In all of these cases the record begins a new lifetime.
    ///   - floor: The first epoch that was issued after the node last stopped uncleanly, found damage beyond a torn
    ///     tail, or was restored (`EpochAllocator.firstOfThisRun`). A record with an earlier epoch may lack its last
    ///     writes. At least 1, so that a record without an epoch (0) gets one.
    ///   - incoming: The context of the replicated object, or the one that the client sent; empty if it sent none.
    public static func forStore(
        by node: NodeID, over local: (context: CausalContext, epoch: UInt64)?, floor: UInt64, incoming: CausalContext
    ) -> KeyEpoch {
        if PlantedBug.dotsWithoutEpochs.isPlanted { return .keep(1) }
        guard let local, local.epoch >= max(1, floor) else { return .fresh }
        let actor = ActorID(node: node, epoch: local.epoch)
        let issued = local.context.highestCounter(of: actor)
        guard incoming.highestCounter(of: actor) <= issued, issued < Dot.counterLimit else { return .fresh }
        return .keep(local.epoch)
    }
}
