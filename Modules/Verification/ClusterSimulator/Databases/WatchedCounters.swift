import Histories
import RedisCommands
import StateMachines

/// Clients that count with `WATCH`, `GET` and `SET`. They often move on to a new key, so that they watch missing ones.
final class WatchedCounters: DatabaseWorkload {
    private let clients: DatabaseClients
    /// The values that acknowledged transactions have given to each key.
    private var counts: [[Int]] = [[]]

    init(_ clients: DatabaseClients) {
        self.clients = clients
    }

    func start() {
        clients.repeatedly { [unowned self] in
            if clients.generator.chance(1, in: 4) { counts.append([]) }
            increment(counts.count - 1)
        }
    }

    func audit(then next: @escaping () -> Void) {
        clients.send("MGET " + counts.indices.map { "count\($0)" }.joined(separator: " ")) { [unowned self] outcome in
            guard case .reply(.array(let values)) = outcome else { return }
            for (key, value) in values.enumerated() {
                clients.expect(
                    value.numbers.first ?? 0 >= counts[key].max() ?? 0, .watchesHold, "counter \(key) has gone back")
            }
            next()
        }
    }

    private func increment(_ key: Int) {
        clients.send(.watch(DatabaseClients.words("count\(key)"))) { [unowned self] outcome in
            guard case .reply(.array(let stamps)) = outcome, case .integer(let stamp) = stamps.first else { return }
            clients.send("GET count\(key)") { [unowned self] outcome in
                guard case .reply(let reply) = outcome, !clients.isStopped else { return }
                set(key, to: (reply.numbers.first ?? 0) + 1, ifItHas: stamp)
            }
        }
    }

    private func set(_ key: Int, to count: Int, ifItHas stamp: Int) {
        let words = DatabaseClients.words("SET count\(key) \(count)")
        clients.send(.transaction([.command(words)], watching: [words[1]], stamps: [stamp])) { [unowned self] outcome in
            guard outcome == .reply(.array([.ok])) else { return }
            clients.expect(
                !counts[key].contains(count), .watchesHold, "two clients have raised counter \(key) to \(count)")
            counts[key].append(count)
        }
    }
}
