import Coordinator

/// A step from one ``RegisterState`` to the next. A request, its effect and its answer are one step.
enum RegisterTransition {
    case promise(operation: Int, at: Int)
    case propose(operation: Int, at: Int)
    case exchange(operation: Int, with: Int)
    case read(from: Int)
    case pull(by: Int, from: Int)
    case claim(Int)
    case handOver(Int)
    case relinquish(Int)
    case drop(Int)
    case repair(Int, from: Int)
    case backUp(Int)
    case restore(Int)
    case giveUp(Int)
    case catchUp(Int, with: Int)
    case learn(Int)

    /// Returns a line of a counterexample. It shows the view of the node that has acted.
    func description(leadingTo state: RegisterState, _ views: ViewTable) -> String {
        let (node, text): (Int, String) =
            switch self {
            case .promise(let operation, let node): (node, "begins the first round of operation \(operation)")
            case .propose(let operation, let node): (node, "begins the second round of operation \(operation)")
            case .exchange(let operation, let node): (node, "answers operation \(operation)")
            case .read(let node): (node, "answers the strict read")
            case .pull(let node, let source): (node, "pulls from \(Self.name(of: source))")
            case .claim(let node): (node, "claims the partition")
            case .handOver(let node): (node, "hands its copy over")
            case .relinquish(let node): (node, "stops holding the partition")
            case .drop(let node): (node, "hands its copy over and drops it")
            case .repair(let node, let source): (node, "merges the copy of \(Self.name(of: source))")
            case .backUp(let node): (node, "is backed up")
            case .restore(let node): (node, "is restored")
            case .giveUp(let node): (node, "finds the rollback and gives up the partition")
            case .catchUp(let node, let source): (node, "catches up with \(Self.name(of: source))")
            case .learn(let node): (node, "has no holder left to catch up with")
            }
        let view = views[state[node].view]
        func names(_ nodes: PositionSet) -> String {
            nodes.map { Self.name(of: $0) + (view.restarted.contains($0) ? "'" : "") }.joined()
        }
        return "\(Self.name(of: node)) \(text) (owners \(names(view.owners)), holders \(names(view.holders)))"
    }

    private static func name(of node: Int) -> String {
        "\(RegisterScenario.Node.allCases[node])".uppercased()
    }
}
