import Hashing
import Ring
import RowGroups
import StateMachines
import Storage

extension ClusterView {
    /// Returns the replicas of a head that can be reached, in the order in which they would coordinate its writes.
    package func runners(forHead key: ByteBuffer) -> [NodeID] {
        MemberRanking.replicas(in: ReplicaPlan(view: self, token: ring.tokenSpace.token(of: key), down: DownNodes()))
    }

    /// Returns a request with the time that it gets here. A request waits out a failover. But a cut between sites
    /// lasts, so if that leaves no majority, it gets only the time to learn which members are missing.
    package func timed(_ request: GroupRequest, for group: ByteBuffer) -> GroupRequest {
        guard !cutSites.isEmpty, request.outlasts != .outage else { return request }
        let partition: PartitionID = ring.partition(of: ring.tokenSpace.token(of: GroupKeys.standard.head(of: group)))
        guard !hasMajority(of: partition, where: isReachable) else { return request }
        var hurried: GroupRequest = request
        hurried.timeout = min(request.timeout, .milliseconds(500))
        return hurried
    }

    /// What groups have to know of the members' health.
    package var reachOfGroups: GroupEvent {
        .reachChanged(isMemberMissing: !ring.members.indices.allSatisfy(isReachable(at:)), isSick: sick.passesOver(own))
    }

    /// Returns those of some groups that this node runs, with the boot IDs of their replicas. A removal changes the
    /// replicas, and `--accept-loss on` takes a start, so these change when copies may have been given up. The command
    /// that accepts a loss reads all groups itself.
    package func placements(of groups: [ByteBuffer]) -> [ByteBuffer: [UInt64]] {
        groups.reduce(into: [:]) { placements, group in
            let head = GroupKeys.standard.head(of: group)
            guard runners(forHead: head).first == own else { return }
            let replicas = ring.replicas(of: ring.partition(of: ring.tokenSpace.token(of: head)))
            placements[group] = replicas.indices.map { ring.members[Int(replicas[$0])].bootID }
        }
    }
}

extension ObjectReader {
    /// Returns whether the index has a group's head, or its tombstone. It does not wait for the disk.
    package func hasHead(of group: ByteBuffer, in view: ClusterView) -> Bool {
        !entries(of: view.ring.tokenSpace.token(of: GroupKeys.standard.head(of: group)).value).isEmpty
    }
}
