import ReplicaHandoff
import Ring
import StateMachines

/// Decides the course of one restore: it leads each batch of the backup through a ``RestoreSurvey`` or a
/// ``RestoreBatch``, and repeats a step while too few members answer.
///
/// ```
///   a batch ──► ask ──┬── enough answers ──► the next step, or done
///                ▲    └── too few ──► describe the cluster again ──► stop, after the timeout
///                └──────────────────────────────┘
/// ```
package struct RestoreSession: Sendable {
    /// What the driver has to do next.
    package enum Step: Equatable, Sendable {
        /// Send these at the same time, and pass the responses on in their order.
        case ask([BackupRequest])
        /// Wait, and pass on a new description of the cluster, because the owners may have changed.
        case describe(after: Duration)
        /// Begin the next batch.
        case done
        /// End the restore, because some keys lack a quorum. Each member that has failed has a sentence about it.
        case lackQuorum([NodeID: String])
        /// End the restore, because another cluster than that of the backup has reaped meanwhile.
        case refuse(RestoreMode.Refusal)
    }

    private enum Work {
        case comparing([TransferEntry])
        case restoring(RestoreBatch)
    }

    /// The first retry is immediate. Later ones give the members time to return or to learn the ring.
    private static let retryPause = Duration.milliseconds(500)

    /// The member whose quarantine is used.
    package let keeper: NodeID
    private let isSameCluster: Bool
    private let timeout: Duration
    private var mode: RestoreMode
    private var ring: HashRing
    private var work = Work.comparing([])
    /// The recipients of the current step, of which those that are `failing` were not asked.
    private var recipients: [NodeID] = []
    /// The members whose last request has failed, and why. They are asked again only if a step needs them, because each
    /// attempt may take the whole timeout.
    private var failing: [NodeID: String] = [:]
    /// When the retries of the current batch end; `nil` before the first.
    private var deadline: Instant?
    /// The latest description of the cluster.
    package private(set) var cluster: ClusterDescription
    /// What has happened to the keys so far.
    package private(set) var tally = RestoreBatch.Tally()
    /// What the comparisons have found so far.
    package private(set) var survey = RestoreSurvey()

    /// Creates a restore that repeats the steps of a batch for at most `timeout`.
    package init(into cluster: ClusterDescription, mode: RestoreMode, isSameCluster: Bool, timeout: Duration) {
        self.cluster = cluster
        self.mode = mode
        self.isSameCluster = isSameCluster
        self.timeout = timeout
        keeper = cluster.reporter
        ring = cluster.makeRing()
    }

    /// Begins to add keys to the ``survey``, which writes nothing.
    package mutating func compare(_ entries: [TransferEntry]) -> Step {
        (work, deadline) = (.comparing(entries), nil)
        return nextStep()
    }

    /// Begins to restore keys.
    package mutating func restore(_ entries: [TransferEntry]) -> Step {
        (work, deadline) = (.restoring(RestoreBatch(entries, mode: mode, keeper: keeper, time: cluster.time)), nil)
        return nextStep()
    }

    /// Handles the description that ``Step/describe(after:)`` has asked for.
    package mutating func handle(_ description: ClusterDescription) -> Step {
        (cluster, ring, failing) = (description, description.makeRing(), [:])
        return nextStep()
    }

    /// Handles the responses to ``Step/ask(_:)``.
    package mutating func handle(_ answers: [BackupResponse], at now: Instant) -> Step {
        var answers = answers.makeIterator()
        var responses: [BackupResponse] = []
        for member in recipients {
            let answer = failing[member] == nil ? answers.next() : nil
            switch answer {
            case .failed, .busy: failing[member] = answer?.problem
            default: break
            }
            responses.append(answer ?? .busy)
        }
        switch work {
        case .comparing(let entries):
            return survey.handle(responses, for: entries, in: ring) ? .done : retry(at: now)
        case .restoring(var batch):
            // If the ring has changed, a quorum of the former one would leave out the new owners.
            let isFirstAttempt = deadline == nil
            let isOutdated = isFirstAttempt && responses.contains(.notOwner)
            guard !isOutdated, batch.handle(responses, in: ring) else { return retry(at: now) }
            // A batch changes its mode if the owners reject its generation.
            let hasClusterReaped = batch.mode != mode
            guard isSameCluster || !hasClusterReaped else { return .refuse(.undecided) }
            work = .restoring(batch)
            return nextStep()
        }
    }

    private mutating func nextStep() -> Step {
        let requests: [BackupRequest]
        switch work {
        case .comparing(let entries):
            requests = survey.requests(for: entries, in: ring)
        case .restoring(let batch) where batch.isDone:
            mode = batch.mode
            tally.add(batch.tally)
            return .done
        case .restoring(let batch):
            requests = batch.requests(in: ring)
        }
        recipients = requests.map(\.member)
        return .ask(requests.filter { failing[$0.member] == nil })
    }

    private mutating func retry(at now: Instant) -> Step {
        guard let deadline else {
            deadline = now.advanced(by: timeout)
            return .describe(after: .zero)
        }
        return now < deadline ? .describe(after: Self.retryPause) : .lackQuorum(failing)
    }
}
