import ClusterMessages
import NodeControl
import NodeRequests
import RPC
import Ring
import StateMachines
import Storage
import Synchronization

/// Asks each address of the seeds which cluster it belongs to, unless a member that can be reached has answered there.
///
/// If a seed belongs to another cluster, this is logged as an error, and again every ten minutes. If that cluster has
/// the same name, the check fails too, because the nodes that were meant as one cluster may have become two. The node
/// keeps running: it has acknowledged writes by then, and a foreign node at the address of a seed must not stop the
/// members that are configured with it. Its next start is rejected, unless another seed belongs to its cluster.
final class SeedWatch: Sendable {
    private let seeds: [Endpoint]
    private let inquiries: InquiryClient
    private let observers: NodeObservers
    private let clusterID: UInt64
    private let cluster: String
    private let directory: String
    private let isAlone: Bool
    private let name: String
    /// The seeds at which another cluster with the same name has answered in the last round.
    private let namesakes: Mutex<[String]> = Mutex([])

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
        name = home.record?.name ?? ""
    }

    /// What fails the check.
    var problems: [HealthProblem] {
        namesakes.withLock { $0.prefix(1) }.map {
            HealthProblem(
                .split,
                "\(name) has the seed \($0), which belongs to another cluster with the same name: if the two clusters "
                    + "are meant, correct --seed; otherwise keep clients away from one, and see Recovery.md")
        }
    }

    /// Returns when the task is cancelled, or at once if there are no seeds.
    func run(reportingTo control: ControlRunner) async {
        var members: [Endpoint: InquiryClient.Answer] = [:]
        var unheard: Set<Endpoint> = Set(seeds)
        var reported: [Endpoint: Instant] = [:]
        var pause = Duration.seconds(1)
        while !seeds.isEmpty, (try? await Task.sleep(for: pause)) != nil {
            let view: ClusterView = control.publishedView.withLock { $0 }
            let known: [Endpoint: InquiryClient.Answer] = members.filter { _, answer in
                answer.node.map { $0 == view.own || view.ring.index(of: $0) != nil && view.isReachable($0) } ?? false
            }
            var found: [String] = []
            members = [:]
            for each in await inquiries.ask(seeds: seeds, known: known) {
                let isUnheard: Bool = unheard.contains(each.seed)
                for (address, answer) in zip(each.addresses, each.answers) {
                    switch answer.finding {
                    case .member(let configuration, _) where configuration.clusterID != clusterID:
                        found.append(address == each.seed ? "\(address)" : "\(each.seed) (\(address))")
                    case .itself, .member(_, isStarting: false):
                        members[address] = InquiryClient.Answer(finding: answer.finding, node: answer.node)
                        guard isUnheard, answer.finding != .itself else { continue }
                        unheard.remove(each.seed)
                        pass(answer, to: control)
                    case .member, .otherName, .tooOld, .new, .silent:
                        break
                    }
                }
                let now: Instant = Clock.now()
                if let problem = each.relevant.compactMap({ problem(with: $0.finding, of: each.seed) }).first,
                    reported[each.seed].map({ $0.advanced(by: .seconds(600)) <= now }) ?? true
                {
                    reported[each.seed] = now
                    observers.observe(.start(.resumed(despite: problem)))
                }
            }
            namesakes.withLock { $0 = found.sorted() }
            // The check is to pass again soon after the other cluster has gone.
            pause = min(pause * 2, .seconds(found.isEmpty ? 10 : 2))
        }
    }

    /// Passes on the membership in a seed's first answer, which the start may have missed.
    private func pass(_ answer: InquiryClient.Answer, to control: ControlRunner) {
        guard var exchange = answer.exchange, let node = answer.node else { return }
        // The timestamps are outdated, because all answers are returned together with the slowest.
        (exchange.clock, exchange.commonTime) = (0, 0)
        control.receive(.exchangeAnswered(exchange, from: node))
    }

    /// Returns what is wrong if a seed belongs to another cluster, or is too old.
    private func problem(with finding: SeedReport.Finding, of seed: Endpoint) -> SeedProblem? {
        switch finding {
        case .member(let configuration, _) where configuration.clusterID != clusterID:
            .otherCluster(seed: "\(seed)", cluster: cluster, directory: directory, isAlone: isAlone)
        case .otherName(let name):
            .otherName(seed: "\(seed)", name: name, cluster: cluster)
        case .tooOld(let reason):
            .tooOld(seed: "\(seed)", reason: reason)
        case .member, .itself, .new, .silent:
            nil
        }
    }
}
