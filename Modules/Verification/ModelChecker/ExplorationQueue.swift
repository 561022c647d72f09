import Synchronization

/// The work and the results that the jobs of an ``Exploration`` share.
final class ExplorationQueue: Sendable {
    /// A state that has been found and not yet explored, with the transitions that lead to it.
    struct Task: Sendable {
        let state: ModelState
        let path: [Transition]
    }

    /// What a job does next.
    enum Next {
        case task(Task)
        /// There is no task now; another job may add one.
        case wait
        case finished
    }

    private struct State {
        var tasks: [Task]
        var working = 0
        var result = Exploration.Result()
        var violation: (what: String, path: [Transition])?
        var lastLine: ContinuousClock.Instant
    }

    private let state: Mutex<State>
    private let stateLimit: Int
    private let stateCount = Atomic(0)
    /// See ``needsTasks``.
    private let needsTasksNow = Atomic(false)

    init(_ first: ModelState, stateLimit: Int) {
        self.stateLimit = stateLimit
        state = Mutex(State(tasks: [Task(state: first, path: [])], lastLine: ContinuousClock.now))
    }

    /// Whether a job is idle, so that a busy one should add a task.
    var needsTasks: Bool { needsTasksNow.load(ordering: .relaxed) }

    /// Returns the next task. `afterWork` says that the caller has finished one.
    func next(afterWork: Bool) -> Next {
        state.withLock { state in
            if afterWork { state.working -= 1 }
            if state.result.isTruncated || state.violation != nil { return .finished }
            if let task = state.tasks.popLast() {
                state.working += 1
                return .task(task)
            }
            guard state.working > 0 else { return .finished }
            needsTasksNow.store(true, ordering: .relaxed)
            return .wait
        }
    }

    /// Adds a task for another job.
    func add(_ task: Task) {
        needsTasksNow.store(false, ordering: .relaxed)
        state.withLock { $0.tasks.append(task) }
    }

    /// Counts a new state. Returns whether the search goes on.
    func count() -> Bool {
        stateCount.add(1, ordering: .relaxed).newValue <= stateLimit
    }

    /// Adds the counts of a job, and calls `progress` with all counts every ten seconds. Returns whether the search
    /// goes on.
    func add(_ part: Exploration.Result, progress: (Exploration.Result) -> Void) -> Bool {
        let (isOver, line) = state.withLock { state in
            state.result.add(part)
            let now = ContinuousClock.now
            var line: Exploration.Result?
            if now - state.lastLine >= .seconds(10) {
                state.lastLine = now
                line = state.result
            }
            return (state.result.isTruncated || state.violation != nil, line)
        }
        if let line { progress(line) }
        return !isOver
    }

    /// Keeps a violation if its path is the shortest so far.
    func add(violation what: String, _ path: [Transition]) {
        state.withLock { state in
            if state.violation.map({ $0.path.count > path.count }) ?? true {
                state.violation = (what, path)
            }
        }
    }

    /// The counts of all jobs, and the path to the violation if there is one.
    var found: (result: Exploration.Result, path: [Transition]?) {
        state.withLock { state in
            var result = state.result
            result.counterexample = state.violation?.what
            return (result, state.violation?.path)
        }
    }
}
