import Storage

/// One thread of an ``Exploration``. It takes a state from the queue and searches depth first from there. If another
/// job is idle, it gives it one of the shallowest transitions that are still to be tried.
struct ExplorationJob {
    /// A state on the current path, and the transitions from it that have not been tried.
    private struct Visit {
        let state: ModelState
        var transitions: [Transition] = []
    }

    private let queue: ExplorationQueue
    private let visited: VisitedStates
    private var relation: TransitionRelation
    private let progress: @Sendable (Exploration.Result) -> Void
    private var stack: [Visit] = []
    private var path: [Transition] = []
    /// The counts since the last report to the queue.
    private var part = Exploration.Result()
    private var sinceReport = 0

    init(
        _ queue: ExplorationQueue, _ visited: VisitedStates, _ relation: TransitionRelation,
        _ progress: @escaping @Sendable (Exploration.Result) -> Void
    ) {
        (self.queue, self.visited, self.relation, self.progress) = (queue, visited, relation, progress)
    }

    mutating func run() async throws {
        var afterWork = false
        while true {
            switch queue.next(afterWork: afterWork) {
            case .task(let task):
                try explore(task)
                afterWork = true
            case .wait:
                // The queue cannot wake a waiting job, so an idle job polls.
                try await Task.sleep(for: .milliseconds(1))
                afterWork = false
            case .finished:
                _ = report()
                return
            }
        }
    }

    private mutating func explore(_ task: ExplorationQueue.Task) throws(StorageFailure) {
        relation.cache.catchUp()
        path = task.path
        stack = []
        let depth = path.count
        var canContinue = try enter(task.state)
        while canContinue, !stack.isEmpty {
            sinceReport += 1
            if sinceReport >= 1 << 10 {
                canContinue = report()
            }
            if queue.needsTasks { try shareWork(depth) }
            guard let transition = stack[stack.count - 1].transitions.popLast() else {
                stack.removeLast()
                if path.count > depth { path.removeLast() }
                continue
            }
            guard let state = try step(transition, from: stack[stack.count - 1].state) else { continue }
            path.append(transition)
            canContinue = try enter(state) && canContinue
        }
        _ = report()
    }

    /// Returns the state after a transition, or `nil` if it need not be explored.
    private mutating func step(_ transition: Transition, from state: ModelState) throws(StorageFailure) -> ModelState? {
        var state = state
        try relation.apply(transition, to: &state)
        part.transitions += 1
        switch visited.insert(state) {
        case .new:
            part.states += 1
            if !queue.count() { part.isTruncated = true }
            return state
        case .again: return state
        case .known: return nil
        }
    }

    /// Checks a state and puts it on the path. Returns whether the search goes on.
    private mutating func enter(_ state: ModelState) throws(StorageFailure) -> Bool {
        if let violation = try relation.check(state) {
            queue.add(violation: violation, path)
            return false
        }
        var visit = Visit(state: state)
        relation.transitions(of: state, into: &visit.transitions)
        stack.append(visit)
        return !part.isTruncated
    }

    private mutating func shareWork(_ depth: Int) throws(StorageFailure) {
        for index in stack.indices {
            while let transition = stack[index].transitions.popLast() {
                guard let state = try step(transition, from: stack[index].state) else { continue }
                queue.add(ExplorationQueue.Task(state: state, path: path.prefix(depth + index) + [transition]))
                return
            }
        }
    }

    /// Reports the counts to the queue. Returns whether the search goes on.
    private mutating func report() -> Bool {
        sinceReport = 0
        (part.finalStates, part.nodeEvents) = relation.takeCounts()
        defer { part = Exploration.Result() }
        return queue.add(part, progress: progress)
    }
}
