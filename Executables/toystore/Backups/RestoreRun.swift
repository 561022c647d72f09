import Backup
import ReplicaHandoff
import Ring
import StateMachines

/// Carries out the steps of a ``RestoreSurvey`` and of each ``RestoreBatch``, and repeats them while too few members
/// answer.
struct RestoreRun {
    private let links: MemberLinks
    private let isSameCluster: Bool
    private var mode: RestoreMode
    private var ring: HashRing
    /// The members whose last request has failed, and why. They are asked again only if a step needs them, because each
    /// attempt may take the whole timeout.
    private var failing: [NodeID: String] = [:]
    private(set) var cluster: ClusterDescription
    private(set) var tally = RestoreBatch.Tally()
    private(set) var survey = RestoreSurvey()

    /// The member whose quarantine is used.
    var keeper: NodeID { links.cluster.reporter }

    init(links: MemberLinks, mode: RestoreMode, isSameCluster: Bool) {
        self.isSameCluster = isSameCluster
        self.links = links
        self.mode = mode
        cluster = links.cluster
        ring = links.cluster.makeRing()
    }

    /// Adds keys to the ``survey``. Writes nothing.
    mutating func compare(_ entries: [TransferEntry]) async throws {
        var deadline: ContinuousClock.Instant?
        while true {
            let responses = await ask(survey.requests(for: entries, in: ring))
            if survey.handle(responses, for: entries, in: ring) { return }
            try await prepareRetry(by: &deadline)
        }
    }

    mutating func restore(_ entries: [TransferEntry]) async throws {
        var batch = RestoreBatch(entries, mode: mode, keeper: keeper, time: cluster.time)
        var deadline: ContinuousClock.Instant?
        while !batch.isDone {
            let responses = await ask(batch.requests(in: ring))
            // If the ring has changed, a quorum of the former one would leave out the new owners.
            let isOutdated = deadline == nil && responses.contains(.notOwner)
            guard !isOutdated, batch.handle(responses, in: ring) else {
                try await prepareRetry(by: &deadline)
                continue
            }
            guard isSameCluster || batch.mode == mode else { throw RestoreMode.Refusal.undecided }
        }
        mode = batch.mode
        tally.add(batch.tally)
    }

    /// Asks for the ring again, because the owners may have changed. The first call sets the deadline.
    private mutating func prepareRetry(by deadline: inout ContinuousClock.Instant?) async throws {
        if let deadline {
            guard ContinuousClock.now < deadline else { throw failure }
            // The first retry is immediate. Later ones give the members time to return or to learn the ring.
            try await Task.sleep(for: .milliseconds(500))
        }
        deadline = deadline ?? .now + links.timeout
        cluster = try await links.describe()
        (ring, failing) = (cluster.makeRing(), [:])
    }

    private func isFailing(_ member: NodeID) -> Bool { failing[member] != nil }

    private mutating func ask(_ requests: [BackupRequest]) async -> [BackupResponse] {
        let sent = requests.filter { !isFailing($0.member) }
        var responses: [NodeID: BackupResponse] = [:]
        for (request, response) in zip(sent, await links.ask(all: sent, in: cluster)) {
            responses[request.member] = response
            switch response {
            case .failed, .busy: failing[request.member] = response.problem
            default: break
            }
        }
        return requests.map { responses[$0.member] ?? .busy }
    }

    private var failure: CommandFailure {
        let causes = failing.map { "\n  \(cluster.name(of: $0)): \($1)" }.sorted().joined()
        let isMoving = failing.values.contains(BackupResponse.notOwner.problem)
        let advice = isMoving ? "Run toystore wait until the partitions have moved" : "See toystore status"
        return CommandFailure(
            .cannotServe,
            """
            the restore has stopped, because it lacks a majority of the replicas of some keys:\(causes)
            What was restored stays. \(advice), and run the command again.
            """)
    }
}
