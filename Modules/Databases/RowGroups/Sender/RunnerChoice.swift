import StateMachines

/// Chooses the node to which a sender turns: the first candidate that has not failed it lately. All senders have the
/// same order, so a group usually has one runner.
struct RunnerChoice {
    var candidates: [NodeID] = []
    /// The nodes that have failed, the latest last, and for how many more ticks they are avoided.
    private var avoided: [(node: NodeID, ticks: Int)] = []

    var best: NodeID? {
        candidates.first { node in !avoided.contains { $0.node == node } }
            ?? avoided.first { candidates.contains($0.node) }?.node
    }

    mutating func avoid(_ node: NodeID, ticks: Int) {
        avoided.removeAll { $0.node == node }
        avoided.append((node, ticks))
    }

    mutating func tick() {
        avoided = avoided.compactMap { $0.ticks > 1 ? ($0.node, $0.ticks - 1) : nil }
    }
}
