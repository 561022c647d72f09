/// The parts of a node's status (`GET /v1/cluster`) that say whether the cluster still works on its copies.
struct ToystoreStatus: Decodable {
    struct Member: Decodable {
        var id: String
        var name: String
        var state: String
        var reachable: Bool
        var answered: Bool
        var hintsPending: Int
        var partitionsOwned: Int
        var partitionsHeld: Int

        /// Whether it has neither left nor was removed.
        var isPresent: Bool { state != "left" && state != "removed" }
    }

    struct Transfer: Decodable {}

    var members: [Member]
    var transfers: [Transfer]

    /// Returns what is unfinished, or `nil`.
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
