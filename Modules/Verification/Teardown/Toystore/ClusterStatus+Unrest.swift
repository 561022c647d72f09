import ClusterMessages

extension ClusterStatus {
    /// Returns what a cluster of `count` members still has to do until its copies agree, or `nil`.
    func unrest(members count: Int) -> String? {
        let members = members.filter(\.isPresent)
        guard members.count == count else { return "\(members.count) members are known instead of \(count)" }
        for member in members {
            if member.state != "up" { return "\(member.name) is \(member.state)" }
            if !member.reachable { return "\(member.name) cannot be reached" }
            if !member.answered { return "\(member.name) does not report its data" }
            if member.hintsPending > 0 { return "\(member.name) has \(member.hintsPending) hints" }
            if member.partitionsHeld != member.partitionsOwned {
                return "\(member.name) has \(member.partitionsHeld) of its \(member.partitionsOwned) partitions"
            }
        }
        return transfers.isEmpty ? nil : "\(transfers.count) transfers are in progress"
    }
}
