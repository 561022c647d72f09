import Causality
import PlantedBugs
import Ring
import StateMachines

/// Rids a store of the values that may have been deleted and reaped without it.
///
/// ```
///   suspend ─► survey ─► scan ─► compare ─► fetch from witnesses ───► replace ─► … ─► resume ─► done
///                ▲         ▲───────────── the next keys ──────────────────┘
///                └── after any failure
/// ```
/// A *witness* is another holder of the partition whose store is sound and has the cluster's generation. A value stays
/// only if a witness has exactly the same. It is not enough that a witness has a later one, which may be a tombstone
/// that is about to be reaped.
struct Revalidation: Sendable {
    /// What the revalidation needs next.
    enum Step: Equatable, Sendable {
        /// Have the local store carry out a task.
        case store(ReapingTask)
        /// Put a query to all other members that can be reached.
        case survey
        /// Put a query to a witness.
        case ask(CopyQuery, NodeID)
        case done
    }

    private let stored: ReapGeneration
    private let configuration: ReapConfiguration
    /// The generation with which the store resumes. It was seen before any copy was checked.
    private(set) var goal: ReapGeneration
    private(set) var step = Step.store(.suspend)
    /// Only looked up, never iterated.
    private var surveys: [NodeID: StoreSurvey] = [:]
    /// The first token that has not been checked, and the one after the keys that are being checked.
    private var cursor: UInt64 = 0
    private var next: UInt64?
    /// Those of the keys that no witness has had so far, the witnesses, and what they have in place of a batch.
    private var doubtful: [Entry] = []
    private var witnesses: [NodeID] = []
    private var fetched: [TransferEntry] = []
    /// Whether the store has failed to replace the last batch.
    private(set) var isStoreFailing = false
    /// Whether the store has any copy that has to be checked.
    private(set) var hasCopies = false
    /// The holders without which the present partition cannot be checked.
    private(set) var awaited: [NodeID] = []
    private(set) var replacedCount = 0
    private(set) var uncheckedPartitions = 0

    init(from stored: ReapGeneration, to goal: ReapGeneration, configuration: ReapConfiguration) {
        self.stored = stored
        self.goal = goal
        self.configuration = configuration
    }

    /// Handles the result of a task. Returns `false` if the next step should be delayed.
    mutating func handle(_ answer: StorageAnswer, under view: TransferView?) -> Bool {
        switch (step, answer) {
        case (.store(.suspend), .done):
            // A new member has nothing to check, so it need not wait for a survey.
            scan(from: 0)
        case (.store(.scanDoubtful), .scanned(let entries, let next)):
            (doubtful, self.next) = (entries, next)
            guard let first = entries.first else {
                scan(from: next)
                break
            }
            guard hasCopies, let view else {
                (hasCopies, step) = (true, .survey)
                break
            }
            return chooseWitnesses(of: view.tokenSpace.partition(of: first.token), under: view)
        case (.store(.replace(let entries, _)), .done):
            isStoreFailing = false
            replacedCount += entries.count
            doubtful.removeFirst(entries.count)
            fetch()
        case (.store(.enter), .done):
            step = .done
        case (.store(.replace), _):
            isStoreFailing = true
            return fail()
        default:
            return false
        }
        return true
    }

    /// Handles the answers to a query. Returns `false` if the next step should be delayed.
    mutating func handle(_ replies: [Inquiry<CopyQuery>.Reply]) -> Bool {
        switch (step, replies.first?.answer) {
        case (.survey, _):
            surveys = [:]
            for case (let node, .surveyed(let survey)?) in replies {
                surveys[node] = survey
                if survey.generation > goal { (goal, cursor, uncheckedPartitions) = (survey.generation, 0, 0) }
            }
            scan(from: cursor)
        case (.ask(.missing, let node), .missing(let indices)) where indices.allSatisfy(doubtful.indices.contains):
            doubtful = indices.map { doubtful[$0] }
            if !doubtful.isEmpty, let other = witness(after: node) {
                step = .ask(.missing(doubtful), other)
            } else {
                fetch()
            }
        case (.ask(.load(let entries, let byteLimit), let node), .loaded(let objects, let count))
        where count > 0 && objects.allSatisfy({ $0.generation.advanced(by: 1) >= goal }):
            let batch = Array(entries.prefix(count))
            fetched += objects
            step =
                witness(after: node).map { .ask(.load(batch, byteLimit: byteLimit), $0) }
                ?? .store(.replace(batch, by: fetched))
        default:
            return fail()
        }
        return true
    }

    private func witness(after node: NodeID) -> NodeID? {
        witnesses.drop { $0 != node }.dropFirst().first
    }

    private mutating func chooseWitnesses(of partition: PartitionID, under view: TransferView) -> Bool {
        let holders = view.holders(of: partition).filter { $0 != view.own }
        let inStep = holders.filter { surveys[$0].map(isInService) ?? false }
        (witnesses, awaited) = (inStep.filter { surveys[$0]?.condition == .sound }, [])
        if witnesses.isEmpty {
            // If all have gone back in time, the one with the latest state goes first. It may have stopped holding the
            // partition because of that.
            awaited = Set(holders + view.owners(of: partition)).subtracting([view.own]).sorted().filter { node in
                guard let survey = surveys[node] else { return !PlantedBug.absentWitnessVouches.isPlanted }
                return !isInService(survey) && survey.generation > stored
            }
            guard awaited.isEmpty else { return fail() }
            // A store that may lack a few records is still better evidence than one that has missed whole rounds.
            if !stored.overlaps(goal) { witnesses = inStep }
        }
        if let first = witnesses.first {
            step = .ask(.missing(doubtful), first)
            return true
        }
        // Nothing better exists than this copy.
        uncheckedPartitions += 1
        let last = view.tokenSpace.tokens(of: partition).upperBound
        scan(from: last == .max ? nil : last + 1)
        return true
    }

    private func isInService(_ survey: StoreSurvey) -> Bool {
        survey.condition != .suspended && survey.generation.overlaps(goal)
    }

    private mutating func fetch() {
        fetched = []
        guard !doubtful.isEmpty else { return scan(from: next) }
        let batch = Array(doubtful.prefix(configuration.batchLimit))
        step = .ask(.load(batch, byteLimit: HandoffLimits.batchBytes), witnesses[0])
    }

    private mutating func scan(from token: UInt64?) {
        guard let token, !PlantedBug.outdatedStoreIsTrusted.isPlanted else { return step = .store(.enter(goal)) }
        cursor = token
        step = .store(.scanDoubtful(goal, from: token, limit: configuration.scanLimit))
    }

    private mutating func fail() -> Bool {
        step = .survey
        return false
    }
}
