import ClusterMessages

/// What keeps the demo waiting.
struct UnfinishedWork: Equatable {
    let what: String
    /// The amount of work that is left, in any unit; `nil` if it is not known.
    let amount: Int?

    init(_ what: String, amount: Int? = nil) {
        self.what = what
        self.amount = amount
    }
}

extension ClusterStatus {
    /// Returns what is still to be done until the nodes with these names are the only members, and have exactly the
    /// partitions that they own; `nil` if there is nothing.
    func unfinishedTransfers(between names: [String]) -> UnfinishedWork? {
        let present = members.filter(\.isPresent)
        guard present.map(\.name).sorted() == names.sorted() else {
            return UnfinishedWork("the nodes tell each other about the members")
        }
        if let silent = present.first(where: { !$0.reachable }) {
            return UnfinishedWork("\(silent.name) cannot be reached yet")
        }
        let missing = present.reduce(0) { $0 + ($1.partitionsMissing ?? 0) }
        let excess = present.reduce(missing) { $0 + $1.partitionsHeld - $1.partitionsOwned }
        if missing > 0 {
            return UnfinishedWork(
                "\(missing.grouped) copies of partitions are still to be transferred", amount: missing + excess)
        }
        if excess > 0 {
            return UnfinishedWork("former owners still have \(excess.grouped) copies of partitions", amount: excess)
        }
        return present.first { $0.state != "up" }.map { UnfinishedWork("\($0.name) is \($0.state)") }
    }

    /// The number of copies of records on all nodes.
    var copies: Int { members.reduce(0) { $0 + $1.keys } }
}
