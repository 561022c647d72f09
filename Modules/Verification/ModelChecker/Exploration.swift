import Coordinator
import Storage

/// Tries every order in which a few events can happen to three nodes and two clients, and checks every outcome.
///
/// This is a depth-first search over ``ModelState``. A production node runs each event in each of its states once;
/// after that the result is looked up.
package struct Exploration: Sendable {
    /// Which events may happen, in addition to the clients' requests. The more there are, the more states there are.
    package struct Options: Hashable, Sendable {
        /// How many frames may arrive in any order, 0 to 200. The frames after these arrive in one fixed order.
        package var deliveries = 8
        /// How many power cuts there may be; a node then loses what it had not synced. At most 3, as for all faults
        /// below.
        package var crashes = 1
        /// How many power cuts there may be after which a node has lost all of its objects.
        package var amnesias = 0
        /// How often a node may be cut off from both others.
        package var partitions = 0
        /// How often time may pass until coordinators ask fallbacks in place of owners that have not answered.
        package var fallbackTimeouts = 0
        /// The search stops after this many states; each takes up to 45 bytes.
        package var stateLimit = 100_000_000
        /// The number of threads. The states found do not depend on it, but the first counterexample may.
        package var jobs = 1
        /// Whether states of a node that differ only in how they were reached count as different. A test uses this, in
        /// small models, to show that merging them loses nothing.
        package var distinguishesPasts = false
        /// Whether a node that has lost its objects still knows which epochs it has used. `false` is a known bug
        /// (riak_kv#679): a test uses it to show that the search finds such bugs.
        package var remembersEpochs = true

        /// Eight deliveries and one power cut.
        package init() {}

        var budget: Budget {
            func faults(_ count: Int) -> UInt8 { UInt8(min(max(count, 0), Budget.faultLimit)) }
            return Budget(
                deliveries: UInt8(min(max(deliveries, 0), Budget.deliveryLimit)), crashes: faults(crashes),
                amnesias: faults(amnesias), partitions: faults(partitions), fallbackTimeouts: faults(fallbackTimeouts))
        }
    }

    /// The result of a search, or of a part of it.
    package struct Result: Hashable, Sendable {
        /// Different states found.
        package var states = 0
        /// Transitions tried.
        package var transitions = 0
        /// Different final states checked: nothing is in flight, and every host has committed.
        package var finalStates = 0
        /// Different states of single nodes.
        package var nodeStates = 0
        /// Events that production nodes have handled. All others were looked up.
        package var nodeEvents = 0
        /// Different histories that the clients can see.
        package var histories = 0
        /// Whether the search stopped at its limit of states.
        package var isTruncated = false
        /// What went wrong, then the transitions that lead there, one to a line; `nil` if nothing did.
        package var counterexample: String?

        /// Adds the counts of one job. What the jobs share is counted at the end.
        mutating func add(_ part: Result) {
            states += part.states
            transitions += part.transitions
            finalStates += part.finalStates
            nodeEvents += part.nodeEvents
            isTruncated = isTruncated || part.isTruncated
        }
    }

    private let options: Options
    /// The steps of each client.
    private let steps: [[ModelClient.Step]]

    /// The names of the scenarios. A scenario says what the two clients do, and at which nodes.
    package static let scenarios = ["writes", "read-write", "delete"]

    /// Creates a search of one of the ``scenarios``; `nil` for any other name.
    package init?(_ scenario: String, _ options: Options = Options()) {
        self.options = options
        switch scenario {
        case "writes": steps = [[.write(at: 0), .write(at: 1)], [.write(at: 2)]]
        case "read-write": steps = [[.write(at: 0)], [.read(at: 1, .quorum), .write(at: 2)]]
        case "delete": steps = [[.write(at: 0), .delete(at: 0)], [.read(at: 2, .quorum)]]
        default: return nil
        }
    }

    /// Visits every state; calls `progress` every ten seconds with the counts so far.
    package func run(progress: @escaping @Sendable (Result) -> Void = { _ in }) async throws -> Result {
        let table = try StateTable(
            distinguishesPasts: options.distinguishesPasts, remembersEpochs: options.remembersEpochs)
        let visited = VisitedStates()
        let finalStates = VisitedStates()
        var relation = TransitionRelation(table, finalStates)
        let initial = try relation.initial(steps: steps, budget: options.budget)
        let queue = ExplorationQueue(initial, stateLimit: options.stateLimit)
        _ = visited.insert(initial)
        _ = queue.count()
        try await withThrowingTaskGroup { group in
            for _ in 0..<max(options.jobs, 1) {
                group.addTask {
                    var job = ExplorationJob(queue, visited, TransitionRelation(table, finalStates), progress)
                    try await job.run()
                }
            }
            try await group.waitForAll()
        }
        var (result, path) = queue.found
        result.states += 1
        (result.nodeStates, result.histories) = table.counts
        if let path {
            result.counterexample = try counterexample(of: path, from: initial, &relation)
        }
        return result
    }

    /// Shortens a counterexample by leaving out transitions while something still goes wrong. Then replays it with
    /// states that are not merged, so that a fault in the merging would show.
    private func counterexample(
        of path: [Transition], from initial: ModelState, _ relation: inout TransitionRelation
    ) throws(StorageFailure) -> String? {
        var path = path
        var index = path.count
        while index > 0 {
            index -= 1
            var shorter = path
            shorter.remove(at: index)
            if let (_, length) = try relation.replay(shorter, from: initial) {
                path = Array(shorter.prefix(length))
                index = min(index, path.count)
            }
        }
        var fresh = TransitionRelation(
            try StateTable(distinguishesPasts: true, remembersEpochs: options.remembersEpochs), VisitedStates())
        let beginning = try fresh.initial(steps: steps, budget: options.budget)
        let violation =
            try fresh.replay(path, from: beginning)?.violation
            ?? "two states of a node have one fingerprint, and the node behaves differently in them; this shows after"
        return ([violation] + path.enumerated().map { "  \($0 + 1). \($1)" }).joined(separator: "\n")
    }
}
