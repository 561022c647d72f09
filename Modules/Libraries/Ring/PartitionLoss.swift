import PlantedBugs
import StateMachines

/// The partitions whose last copies were given up with the removal of a member, until an operator accepts that.
///
/// Their new owners claim them empty, so nothing else would tell them from partitions that never had data.
enum PartitionLoss: Hashable, Sendable {
    case none
    case unaccepted(PartitionSet)
    /// Final, and so without an epoch.
    case accepted

    var partitions: PartitionSet? { if case .unaccepted(let partitions) = self { partitions } else { nil } }

    /// A number that grows with every merge that changes the loss. Less than what a dropped record adds to an epoch.
    var measure: UInt64 {
        switch self {
        case .none: 0
        case .unaccepted(let partitions):
            UInt64(partitions.capacity.trailingZeroBitCount) << 17 + UInt64(partitions.count)
        case .accepted: 1 << 22
        }
    }

    func merged(with other: PartitionLoss) -> PartitionLoss {
        guard var own = partitions, let others = other.partitions, own.capacity == others.capacity else {
            return measure < other.measure ? other : self
        }
        own.formUnion(others)
        return .unaccepted(own)
    }
}

extension Membership {
    /// Returns the partitions whose loss no operator has accepted yet, or `nil` if there are none. O(members).
    package func lostPartitions(of count: Int) -> PartitionSet? {
        var lost: PartitionSet?
        for record in records {
            guard let partitions = record.directive.loss.partitions else { continue }
            lost = lost ?? .none(of: count)
            lost?.formUnion(partitions)
        }
        return lost
    }

    /// Accepts the loss of all partitions that were given up.
    package mutating func acceptLostPartitions() {
        for var record in records where record.directive.loss.partitions != nil {
            record.directive.loss = .accepted
            merge(record)
        }
    }

    /// Notes what a plan gives up, in the records of the members that it takes out of the ring.
    mutating func noteLoss(from before: HashRing, to after: HashRing) {
        if PlantedBug.lostPartitionsAreForgotten.isPlanted { return }
        for member in before.members where after.index(of: member.id) == nil {
            let lost: PartitionSet = member.holdings.filtered {
                Int($0.index) < after.configuration.partitions && after.replicas(of: $0).holderCount == 0
            }
            guard !lost.isEmpty, var record = self[member.id] else { continue }
            record.directive.loss = .unaccepted(lost)
            merge(record)
        }
    }
}
