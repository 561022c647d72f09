import ReplicaSync
import Ring
import StateMachines

/// Carries out a ``RestorePlan``: it leads each batch of the backup through a ``RestoreComparison`` or a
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
        /// `isMoving` tells whether one of them has another ring.
        case lackQuorum([NodeID: String], isMoving: Bool)
        /// End the restore, because another cluster than that of the backup has reaped meanwhile.
        case stopForReaping
    }

    private enum Work {
        case idle
        case comparing([TransferEntry])
        case restoring(RestoreBatch)
    }

    /// Whether the current batch has had to repeat a step.
    private enum Attempt: Equatable {
        case first
        case repeating(until: Instant)
    }

    /// The first retry is immediate. Later ones give the members time to return or to learn the ring.
    private static let retryPause = Duration.milliseconds(500)

    /// The member whose quarantine is used.
    package let quarantineMember: NodeID
    private let timeout: Duration
    private var course: RestoreCourse
    private var ring: HashRing
    private var work = Work.idle
    private var attempt = Attempt.first
    /// The members that the current step has asked, in the order of the requests.
    private var asked: [NodeID] = []
    /// The members whose last request has failed, with their replies. They are asked again only if a step needs them,
    /// because each attempt may take the whole timeout.
    private var failing = RestoreReplies()
    /// The latest description of the cluster.
    package private(set) var cluster: ClusterDescription
    /// What has happened to the keys so far.
    package private(set) var tally = RestoreBatch.Tally()
    /// What the comparison has found so far.
    package private(set) var comparison = RestoreComparison()

    /// Creates a restore that repeats the steps of a batch for at most `timeout`.
    package init(_ plan: RestorePlan, into cluster: ClusterDescription, quarantineMember: NodeID, timeout: Duration) {
        self.cluster = cluster
        course = plan.course
        self.timeout = timeout
        self.quarantineMember = quarantineMember
        ring = cluster.makeRing()
    }

    /// Creates a session for copies with new dots, to which the members give their own generation: those of a
    /// follower, or those that stand for writes.
    package init(ofNewWritesTo cluster: ClusterDescription, timeout: Duration) {
        self.cluster = cluster
        course = .mergeRegardlessOfReaping
        self.timeout = timeout
        quarantineMember = cluster.reporter
        ring = cluster.makeRing()
    }

    /// Begins to add keys to the ``comparison``, which writes nothing.
    package mutating func compare(_ entries: [TransferEntry]) -> Step {
        (work, attempt) = (.comparing(entries), .first)
        return nextStep()
    }

    /// Begins to restore keys.
    package mutating func restore(_ entries: [TransferEntry]) -> Step {
        let batch: RestoreBatch = RestoreBatch(
            entries, on: course, quarantineMember: quarantineMember, time: cluster.time,
            entryBytes: RestoreLimits.entryBytes)
        (work, attempt) = (.restoring(batch), .first)
        return nextStep()
    }

    /// Handles the description that ``Step/describe(after:)`` has asked for.
    package mutating func clusterDescribed(_ description: ClusterDescription) -> Step {
        (cluster, ring, failing) = (description, description.makeRing(), [:])
        return nextStep()
    }

    /// Handles the responses to ``Step/ask(_:)``.
    package mutating func membersAnswered(_ responses: [BackupResponse], at now: Instant) -> Step {
        let replies = RestoreReplies(of: asked, responses)
        failing.merge(replies.filter { $0.value.problem != nil }) { _, latest in latest }
        switch work {
        case .idle:
            return .done
        case .comparing(let entries):
            return comparison.handle(replies, for: entries, in: ring) ? .done : retry(at: now)
        case .restoring(var batch):
            // If the ring has changed, a quorum of the former one would leave out the new owners.
            if attempt == .first, replies.values.contains(.notOwner) { return retry(at: now) }
            switch batch.advance(with: replies, in: ring) {
            case .advanced: break
            case .lacksQuorum: return retry(at: now)
            case .tooOld:
                guard case .mergeIntoOwn = course else { return .stopForReaping }
                // Later batches begin with the quarantine, and this one turns to it.
                course = .quarantine
                batch.turnToQuarantine()
            }
            work = .restoring(batch)
            return nextStep()
        }
    }

    private mutating func nextStep() -> Step {
        let requests: [BackupRequest]
        switch work {
        case .idle:
            return .done
        case .comparing(let entries):
            requests = comparison.requests(for: entries, in: ring)
        case .restoring(let batch) where batch.isDone:
            tally.add(batch.tally)
            return .done
        case .restoring(let batch):
            requests = batch.requests(in: ring)
        }
        let sent = requests.filter { failing[$0.member] == nil }
        asked = sent.map(\.member)
        return .ask(sent)
    }

    private mutating func retry(at now: Instant) -> Step {
        switch attempt {
        case .first:
            attempt = .repeating(until: now.advanced(by: timeout))
            return .describe(after: .zero)
        case .repeating(let end) where now < end:
            return .describe(after: Self.retryPause)
        case .repeating:
            return .lackQuorum(failing.compactMapValues(\.problem), isMoving: failing.values.contains(.notOwner))
        }
    }
}
