/// Nodes that join the cluster, leave it, or take the place of others.
extension TestBed {
    /// Whether a node has been ready since its directory was empty.
    func hasJoined(_ host: Int) -> Bool { states[host].hasJoined }

    /// Replaces the disk of a node that is down by an empty one. The next node of the host replaces `member`.
    func replaceDisk(of host: Int, replacing member: String) throws {
        try HostDirectory(path: hosts[host].directory).clear()
        hosts[host].replacedMember = member
        states[host].hasJoined = false
    }

    /// Lets a running node end by itself, because it is to leave the cluster. Returns `false` if it must stay, because
    /// too few other members have their data. `clone` does not count: it is a host with a copy of another node.
    func beginDeparture(of host: Int, besides clone: Int?) -> Bool {
        let others = states.indices.filter { other in
            other != host && other != clone && states[other].hasJoined && !states[other].isLeaving
                && !states[other].isRetired
        }
        let isRunning = states[host].holds == 0 && states[host].process?.isReady ?? false
        guard isRunning, host != clone, !states[host].isLeaving, others.count >= system.replicas else { return false }
        states[host].isLeaving = true
        return true
    }

    /// Whether a node has handed over its data, left the cluster and ended.
    func hasLeft(_ host: Int) -> Bool { states[host].isLeaving && states[host].isRetired }

    /// Returns those of some hosts that exist, and whose nodes have not left.
    func present(_ numbers: [Int]) -> [Int] { numbers.filter { hosts.indices.contains($0) && !hasLeft($0) } }
}
