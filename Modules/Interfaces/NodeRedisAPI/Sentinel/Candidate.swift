import ClusterMessages
import KeyQueries
import NodeControl
import RedisCommands
import StateMachines

/// What a member with an atomic port tells the Sentinels about itself.
struct Candidate: Equatable, Sendable {
    /// How well a node can serve, from worst to best.
    enum Fitness: Int, Sendable {
        /// It reaches too few members, or its cluster is a standby.
        case cutOff
        /// It fails `/readyz`, has stalled, or stops.
        case unready
        /// It reaches at least half of the members, but some partitions lack a majority.
        case partial
        case whole
    }

    /// Its atomic port.
    let endpoint: Endpoint
    /// 0 if it has none.
    let sentinelPort: Int
    var fitness: Fitness = .unready
    /// Since when it has served without a break, in milliseconds since 1970. A wrong clock only changes its rank.
    var since: Int = 0

    var canServe: Bool { fitness == .partial || fitness == .whole }
}

extension Candidate.Fitness {
    /// Judges this node. It asks for the status, which has all members, only if something is wrong.
    init(_ readiness: Readiness, status: () async throws -> ClusterStatus) async rethrows {
        if case .ready(hasQuorum: true, _) = readiness {
            self = .whole
            return
        }
        let cluster = try await status()
        let members = cluster.members.filter { $0.isPresent && $0.state != "waiting" }
        let reached = members.count(where: \.reachable)
        if 2 * reached < members.count || 2 * reached <= min(cluster.replicas, members.count) {
            self = .cutOff
        } else if case .ready = readiness {
            self = .partial
        } else {
            self = .unready
        }
    }
}

extension Candidate {
    /// The answer to `RedisQuestion.candidate`.
    var entry: RedisAnswer.Entry {
        let numbers: [Int] = [endpoint.port, sentinelPort, fitness.rawValue, since]
        let fields: [Reply] = [.status(endpoint.host)] + numbers.map(Reply.integer)
        return RedisAnswer.Entry(name: Reply.array(fields).packed, count: 0)
    }

    /// Reads an answer, to which a later release may add fields. Returns `nil` for a member without an atomic port.
    init?(_ answer: RedisAnswer) {
        guard let entry = answer.entries?.first, let fields = try? Reply(unpacking: entry.name).elements,
            fields.count >= 5, case .status(let host) = fields[0], case .integer(let port) = fields[1],
            case .integer(let sentinelPort) = fields[2], case .integer(let grade) = fields[3],
            case .integer(let since) = fields[4], let fitness = Fitness(rawValue: grade)
        else { return nil }
        let endpoint = Endpoint(host: host, port: port)
        self.init(endpoint: endpoint, sentinelPort: sentinelPort, fitness: fitness, since: since)
    }
}
