import ClusterMessages

extension RingStatus {
    /// Returns the partitions that a member owns.
    func partitions(of member: String) -> [Int] {
        owners.indices.filter { owners[$0].contains(member) }
    }

    /// Returns how many copies of partitions have another owner than in an older ring.
    func copiesMoved(since old: RingStatus) -> Int {
        zip(old.owners, owners).reduce(0) { $0 + Set($1.1).subtracting($1.0).count }
    }
}
