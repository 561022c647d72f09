import ClusterBackup
import GroupSnapshots
import ReplicaSync
import StateMachines

/// Drives a `RestoreSession` for one pass, so that each key reaches a write quorum of the standby.
final class KeyDelivery {
    private let pass: Int
    private let link: StandbyLink
    /// The session between two batches, which remembers the members that do not answer.
    private var resting: RestoreSession?

    init(at pass: Int, through link: StandbyLink) {
        self.pass = pass
        self.link = link
    }

    func store(_ entries: [TransferEntry], then next: @escaping FollowCompletion<Void>) {
        if let resting { return advance(resting, then: next) { $0.restore(entries) } }
        link.describe { [self] result in
            guard let cluster = result.value(else: next) else { return }
            resting = RestoreSession(ofNewWritesTo: cluster, timeout: link.limits.requests.patience)
            store(entries, then: next)
        }
    }

    private func advance(
        _ earlier: RestoreSession, then next: @escaping FollowCompletion<Void>,
        by event: (inout RestoreSession) -> RestoreSession.Step
    ) {
        var session = earlier
        switch event(&session) {
        case .ask(let requests):
            ask(requests) { [session] result in
                guard let responses = result.value(else: next) else { return }
                self.advance(session, then: next) { $0.membersAnswered(responses, at: self.link.scheduler.now) }
            }
        case .describe(let pause):
            let described: FollowCompletion<ClusterDescription> = { [session] result in
                guard let cluster = result.value(else: next) else { return }
                self.advance(session, then: next) { $0.clusterDescribed(cluster) }
            }
            link.scheduler.after(pause) { self.link.describe(then: described) }
        case .done:
            resting = session
            next(session.tally.tooLarge.isEmpty ? .success(()) : .failure(.valueTooLarge))
        case .lackQuorum(let failing, _):
            let causes = failing.map { "\(session.cluster.name(of: $0.key)): \($0.value)" }.sorted()
            let reason = "some keys lack a majority of their replicas (\(causes.joined(separator: "; ")))"
            next(.failure(.cluster(ApplyFailure(.unavailable, reason))))
        case .stopForReaping:
            next(.failure(.cluster(.malformed)))
        }
    }

    /// Sends requests at the same time, and gives the responses in their order.
    private func ask(_ requests: [BackupRequest], then next: @escaping FollowCompletion<[BackupResponse]>) {
        guard !requests.isEmpty else { return next(.success([])) }
        var responses = [BackupResponse](repeating: .failed(ApplyFailure.malformed.description), count: requests.count)
        var openCount = requests.count
        var isOvertaken = false
        for (place, request) in requests.enumerated() {
            send(request, retries: link.limits.busyRetries) { answer in
                switch answer {
                case .merged(let response): responses[place] = response
                case .failed(let failure) where failure.kind == .overtaken: isOvertaken = true
                case .failed(let failure): responses[place] = .failed(failure.description)
                default: break
                }
                openCount -= 1
                if openCount == 0 { next(isOvertaken ? .failure(.overtaken) : .success(responses)) }
            }
        }
    }

    private func send(_ request: BackupRequest, retries: Int, then next: @escaping (ApplyAnswer) -> Void) {
        link.port.apply(.follow(.mergeKeys(request), pass: pass), at: request.member) { [self] answer in
            guard answer == .merged(.busy), retries > 0 else { return next(answer) }
            link.scheduler.after(link.limits.requests.retryDelay) {
                self.send(request, retries: retries - 1, then: next)
            }
        }
    }
}
