import Ring
import StateMachines

// The checks of a node before it answers a ``HandoffRequest``. The sender's state machines rely on them.

extension TransferView {
    /// Returns the partitions of a pull that this node must refuse: those that it does not hold, and those of which it
    /// does not know the requesting node as an owner that has yet to claim them.
    ///
    /// Once a holder knows the new owner, it no longer acknowledges writes whose coordinator does not know it.
    /// Therefore only a copy that is read from then on has every write that was acknowledged without the new owner. The
    /// driver must check and read in one step.
    ///
    /// If this node takes the requester for a holder, its view may be from before the requester gave the partition up,
    /// and it may still acknowledge writes that count on the earlier copy there. So a holder may only pull, to repair
    /// its copy, if both nodes have the same view.
    package func refusals(of request: PullRequest, by puller: NodeID) -> PartitionSet {
        request.partitions.filtered { partition in
            guard held.contains(partition) else { return true }
            return holders(of: partition).contains(puller) ? request.epoch != epoch : !isOwner(puller, of: partition)
        }
    }

    /// Returns whether the sender of a pull knows the same owners and holders of its partitions as this node.
    ///
    /// Otherwise it could count on the copy of a holder that this node knows to be removed or rolled back, and claim a
    /// partition although too few of the remaining holders have heard of it.
    package func agrees(with request: PullRequest) -> Bool {
        request.placement.map { $0 == placement(of: request.partitions) } ?? true
    }

    /// Returns a fingerprint of the owners and holders of some partitions. Nodes compare it, so it must not change.
    package func placement(of partitions: PartitionSet) -> UInt64 {
        func mix(_ hash: UInt64, _ word: UInt64) -> UInt64 {
            ((hash << 23 | hash >> 41) ^ word) &* 0x9e37_79b9_7f4a_7c15
        }
        return partitions.flatMap { [owners(of: $0).sorted(), holders(of: $0)] }.reduce(0) { hash, nodes in
            nodes.reduce(mix(hash, UInt64(nodes.count))) { mix(mix($0, $1.high), $1.low) }
        }
    }

    /// Returns whether this node may take part in a bulk copy: it holds all of its partitions, and knows the requesting
    /// node as their owner.
    package func canAnswer(_ request: BulkRequest, of requester: NodeID) -> Bool {
        request.partitions.capacity == partitionCount && request.partitions.subtracting(held).isEmpty
            && isOwner(requester, ofAll: request.partitions)
    }

    /// Returns whether this node owns and holds all partitions of a query. Otherwise its copies are expected to differ.
    package func canAnswer(_ query: CopyQuery) -> Bool {
        query.partitions.map { $0.capacity == partitionCount && $0.subtracting(owned.intersection(held)).isEmpty }
            ?? true
    }

    /// Returns whether this node may answer a query of a node that catches up, which also asks former owners.
    package func canAnswer(_ query: CopyQuery, asHolderUnder epoch: RingEpoch) -> Bool {
        epoch == self.epoch
            && query.partitions.map { $0.capacity == partitionCount && $0.subtracting(held).isEmpty } ?? true
    }

    /// Returns whether this node may reply as an owner to an offer of a partition, or to a delivery into it.
    ///
    /// The sender deletes its copy because of the reply. So this node must be an owner according to a membership with
    /// at least the measure of the sender's. Otherwise the response is ``HandoffResponse/differentView(_:)``.
    package func canConfirm(_ partition: PartitionID, at epoch: RingEpoch) -> Bool {
        self.epoch.measure >= epoch.measure && owned.contains(partition)
    }
}
