import Histories
import RedisCommands
import StateMachines

/// Producers and workers of a reliable queue in lists, and of a pool in a set. A job is a number.
final class JobQueues: DatabaseWorkload {
    private let clients: DatabaseClients
    /// What the producer of each job was told.
    private var jobs: [DatabaseClients.Outcome] = []
    /// Neither is iterated.
    private var moved: Set<Int> = []
    private var popped: Set<Int> = []

    init(_ clients: DatabaseClients) {
        self.clients = clients
    }

    func start() {
        clients.repeatedly { [unowned self] in
            switch clients.generator.below(5) {
            case 0, 1: produce()
            case 2, 3: work()
            default: clients.send("SPOP pool") { [unowned self] in _ = take($0, into: &popped) }
            }
        }
    }

    func audit(then next: @escaping () -> Void) {
        clients.send("LRANGE waiting 0 -1", "LRANGE active 0 -1", "ZRANGE done 0 -1") { [unowned self] outcome in
            guard case .reply(let reply) = outcome else { return }
            let stored = reply.numbers
            for (job, outcome) in jobs.enumerated() {
                let count = stored.count { $0 == job }
                let isKnown = moved.contains(job) || popped.contains(job)
                let isRight =
                    switch outcome {
                    case .reply: count == 1
                    case .notApplied: count == 0 && !isKnown
                    case .unknown: count == 1 || count == 0 && !isKnown
                    }
                clients.expect(isRight, .jobsAreTakenOnce, "job \(job) is stored \(count) times after \(outcome)")
            }
            next()
        }
    }

    private func produce() {
        let job = jobs.count
        jobs.append(.unknown)
        clients.send("RPUSH waiting \(job)", "SADD pool \(job)") { [unowned self] in jobs[job] = $0 }
    }

    private func work() {
        clients.send("BLMOVE waiting active LEFT RIGHT 2", patience: .seconds(2)) { [unowned self] outcome in
            guard let job = take(outcome, into: &moved), !clients.isStopped else { return }
            clients.send("LREM active 1 \(job)", "ZADD done 0 \(job)") { [unowned self] outcome in
                guard case .reply(let reply) = outcome else { return }
                clients.expect(
                    reply == .array([.integer(1), .integer(1)]), .jobsAreTakenOnce, "job \(job) ends with \(reply)")
            }
        }
    }

    private func take(_ outcome: DatabaseClients.Outcome, into taken: inout Set<Int>) -> Int? {
        guard case .reply(let reply) = outcome, let job = reply.numbers.first else { return nil }
        clients.expect(taken.insert(job).inserted, .jobsAreTakenOnce, "two clients have taken job \(job)")
        return job
    }
}
