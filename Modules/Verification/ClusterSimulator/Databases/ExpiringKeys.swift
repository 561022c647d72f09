import Histories
import RedisCommands
import StateMachines

/// Clients that set keys with an expiry, and read some of them. The others are left to the upkeep.
final class ExpiringKeys: DatabaseWorkload {
    private struct Key {
        let expiry: UInt64
        var isSet: Bool = false
        var isSeenGone: Bool = false
    }

    private let clients: DatabaseClients
    /// Whether more bytes expire at one instant than a program can rewrite.
    private let hasBurst: Bool
    /// The milliseconds by which a clock can be ahead.
    private let clockError: UInt64
    private var keys: [Key] = []

    init(_ clients: DatabaseClients, hasBurst: Bool) {
        self.clients = clients
        self.hasBurst = hasBurst
        clockError = clients.nodes.clockError.own
    }

    func start() {
        if hasBurst {
            addToBurst(40, expiring: clients.nodes.wall + clockError + 10_000 + clients.generator.below(60_000))
        }
        clients.repeatedly { [unowned self] in
            let key = keys.indices.suffix(8).randomElement(using: &clients.generator)
            if let key, keys[key].isSet, clients.generator.chance(1, in: 2) { read(key) } else { add() }
        }
    }

    func audit(then next: @escaping () -> Void) { Self.audit(database: 0, of: clients, then: next) }

    /// Checks that a database has no key with an expiry, by a step that does not remove any.
    static func audit(database: Int, of clients: DatabaseClients, then next: @escaping () -> Void) {
        clients.send(.sizes, to: database) { [unowned clients] outcome in
            guard case .reply(.array(let sizes)) = outcome, case .integer(let count) = sizes.last else { return }
            clients.expect(count == 0, .keysExpireOnTime, "database \(database) keeps \(count) keys that have expired")
            next()
        }
    }

    private func addToBurst(_ count: Int, expiring expiry: UInt64) {
        guard count > 0, !clients.isStopped else { return }
        clients.send("SET large\(count) \(String(repeating: "x", count: 3000)) PXAT \(expiry)") { _ in }
        clients.nodes.cluster.after(FaultInjector.second / 5) { [unowned self] in
            addToBurst(count - 1, expiring: expiry)
        }
    }

    private func add() {
        let key = keys.count
        keys.append(Key(expiry: clients.nodes.wall + UInt64(clients.generator.logUniform(10...60_000))))
        clients.send("SET key\(key) 1 PXAT \(keys[key].expiry)") { [unowned self] in keys[key].isSet = $0 == .reply(.ok)
        }
    }

    private func read(_ key: Int) {
        let isOver = keys[key].isSeenGone || keys[key].expiry < clients.nodes.wall
        clients.send("GET key\(key)") { [unowned self] outcome in
            guard case .reply(let reply) = outcome else { return }
            guard reply == .null else {
                return clients.expect(!isOver, .keysExpireOnTime, "key \(key) outlives its expiry")
            }
            keys[key].isSeenGone = true
            clients.expect(
                keys[key].expiry <= clients.nodes.wall + clockError, .keysExpireOnTime, "key \(key) is gone early")
        }
    }
}
