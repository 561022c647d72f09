/// Puts the operators of a condition into postfix order (Dijkstra's shunting yard).
struct ShuntingYard {
    /// In the order of their precedence.
    enum Pending: Comparable {
        case parenthesis, or, and, not
    }

    var steps: [Condition.Step] = []
    var pending: [Pending] = []

    mutating func flush(downTo weakest: Pending) {
        while let last = pending.last, last >= weakest {
            steps.append(last == .not ? .not : last == .and ? .and : .or)
            pending.removeLast()
        }
    }
}
