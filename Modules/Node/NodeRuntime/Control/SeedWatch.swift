import NodeCore
import RPC
import Ring
import StateMachines
import Storage
import WireFormat

/// Contacts seeds that did not answer when the node started, until each has proved to belong to the node's cluster.
///
/// If a seed belongs to another cluster, this is logged as an error, and again every ten minutes. The node keeps
/// running: it has acknowledged writes by then, and a foreign node at the address of a seed must not stop the members
/// that are configured with it. The next start of the node is rejected, unless another seed belongs to its cluster.
struct SeedWatch: Sendable {
    private let seeds: [Endpoint]
    private let inquiries: InquiryClient
    private let observers: NodeObservers
    private let clusterID: UInt64
    private let cluster: String
    private let directory: String
    private let isAlone: Bool

    init(
        of seeds: [Endpoint], by inquiries: InquiryClient, _ home: NodeHome, _ directory: DataDirectory,
        observers: NodeObservers
    ) {
        self.seeds = seeds
        self.inquiries = inquiries
        self.observers = observers
        clusterID = home.ring.clusterID
        cluster = home.identity.identity.cluster
        self.directory = directory.path
        isAlone = !home.membership.hasOthers(than: home.node)
    }

    /// Returns when every seed is known to be a member, or when the task is cancelled.
    func run(reportingTo control: ControlRunner) async {
        var unconfirmed = seeds
        var reported: [Endpoint: Instant] = [:]
        var pause = Duration.seconds(1)
        while !unconfirmed.isEmpty, (try? await Task.sleep(for: pause)) != nil {
            pause = min(pause * 2, .seconds(30))
            var remaining: [Endpoint] = []
            for (seed, answer) in await inquiries.ask(seeds: unconfirmed) {
                guard let problem = problem(with: answer.finding, of: seed) else {
                    if case .member(_, isStarting: false) = answer.finding, var exchange = answer.exchange,
                        let node = answer.node
                    {
                        // The timestamps are outdated, because all answers are returned together with the slowest.
                        (exchange.clock, exchange.commonTime) = (0, 0)
                        control.receive(.exchangeAnswered(exchange, from: node))
                    } else if answer.finding != .itself {
                        remaining.append(seed)
                    }
                    continue
                }
                remaining.append(seed)
                let now = Clock.now()
                if reported[seed].map({ $0.advanced(by: .seconds(600)) <= now }) ?? true {
                    reported[seed] = now
                    observers.observe(.start(.resumed(despite: problem)))
                }
            }
            unconfirmed = unconfirmed.filter(remaining.contains)
        }
    }

    /// Returns what is wrong if a seed belongs to another cluster.
    private func problem(with finding: SeedReport.Finding, of seed: Endpoint) -> SeedProblem? {
        switch finding {
        case .member(let configuration, _) where configuration.clusterID != clusterID:
            .otherCluster(seed: "\(seed)", cluster: cluster, directory: directory, isAlone: isAlone)
        case .otherName(let name):
            .otherName(seed: "\(seed)", name: name, cluster: cluster)
        case .member, .itself, .new, .silent:
            nil
        }
    }
}
