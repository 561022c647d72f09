import ClusterMessages
import NIOCore
import RedisCommands
import StateMachines

/// The cluster in the terms of Redis Cluster.
///
/// Any node serves any key. So the node that answers is the master of all slots, and never redirects a client. The
/// other members are its replicas, so that a client knows whom to ask once this node is gone.
struct ClusterTopology {
    /// The subcommands of `CLUSTER` that depend on the members.
    enum Question: String, CaseIterable {
        case info, myid, nodes, shards, slots
    }

    private struct Node {
        /// 40 hexadecimal digits.
        let id: String
        let endpoint: Endpoint
        var isReachable = true

        init(id: String, endpoint: Endpoint) {
            self.id = String(repeating: "0", count: max(40 - id.count, 0)) + id
            self.endpoint = endpoint
        }
    }

    static let slotCount = 16_384
    private static let lastSlot = slotCount - 1

    private let master: Node
    private let replicas: [Node]
    private let hasQuorum: Bool
    /// Whether this node reaches too few members to serve any key, even with fallbacks.
    private let isCutOff: Bool

    /// `CLUSTER`. With an address to advertise, clients get only that one. Otherwise those with TLS get the members'
    /// names, if this node has one.
    static func command(
        _ arguments: [ByteBuffer], of client: Client, isEncrypted: Bool, at api: RedisAPI
    ) throws(CommandError) -> Command {
        if arguments.count == 3, arguments[1].keyword == "keyslot" {
            return .reply(.integer(slot(of: arguments[2].readableBytesView)))
        }
        guard arguments.count == 2, let question = Question(rawValue: arguments[1].keyword) else {
            return .reply(try CommandName.cluster.help(arguments))
        }
        // StackExchange.Redis asks every server. After an answer, it rejects commands with keys of several slots.
        guard !client.isStackExchange else { throw CommandError("This instance has cluster support disabled") }
        let advertised = api.configuration.advertised
        let name = isEncrypted && advertised == nil ? api.hostNames.own : nil
        let own = advertised ?? Endpoint(host: name ?? client.endpoint.host, port: client.endpoint.port)
        let query = Command.Query.status(asksMembers: false) { status in
            func reply(with names: [String: String]) -> Command {
                let topology = ClusterTopology(
                    status, at: own, listsOthers: advertised == nil, names: names,
                    servesAlone: api.configuration.servesAlone,
                    servesLocally: api.configuration.servesLocally)
                return .reply(topology.reply(to: question))
            }
            guard name != nil, question != .info, question != .myid else { return reply(with: [:]) }
            return api.hostNames.command(for: status.members.map(\.id), at: api.wallClock(), then: reply)
        }
        return .query(query)
    }

    /// Returns the slot that Redis Cluster gives a key: the CRC-16/XMODEM of its hash tag, or of the whole key. It has
    /// no influence on where Toystore keeps the key.
    private static func slot(of key: ByteBufferView) -> Int {
        var hashed = key
        if let open = key.firstIndex(of: UInt8(ascii: "{")), let close = key[open...].firstIndex(of: UInt8(ascii: "}")),
            close > open + 1
        {
            hashed = key[(open + 1)..<close]
        }
        var checksum: UInt16 = 0
        for byte in hashed {
            checksum ^= UInt16(byte) << 8
            for _ in 0..<8 {
                checksum = checksum & 0x8000 == 0 ? checksum << 1 : (checksum << 1) ^ 0x1021
            }
        }
        return Int(checksum) % slotCount
    }

    /// Creates the topology for a client that reaches this node at `endpoint`.
    ///
    /// - Parameters:
    ///   - status: The status as this node knows it.
    ///   - endpoint: The address of this node.
    ///   - listsOthers: Whether the client can reach the other members at their own addresses.
    ///   - names: The names in place of these addresses, by the IDs of their members.
    ///   - servesAlone: Whether R and W are 1.
    ///   - servesLocally: Whether a local quorum is enough for R and W.
    init(
        _ status: ClusterStatus, at endpoint: Endpoint, listsOthers: Bool, names: [String: String], servesAlone: Bool,
        servesLocally: Bool
    ) {
        master = Node(id: status.`self`, endpoint: endpoint)
        let admitted = status.members.filter { $0.isPresent && $0.state != "waiting" }
        replicas = admitted.filter { listsOthers && $0.id != status.`self` }.compactMap { member in
            guard let endpoint = member.redis.flatMap({ Endpoint($0) }) else { return nil }
            var node = Node(
                id: member.id, endpoint: Endpoint(host: names[member.id] ?? endpoint.host, port: endpoint.port))
            node.isReachable = member.reachable
            return node
        }
        let problems = status.members.first { $0.id == status.`self` }?.problems ?? []
        let site: SiteStatus? = servesLocally ? status.ownSite : nil
        hasQuorum = site?.localQuorum == true || !problems.contains { $0.kind == HealthProblem.Kind.quorum.rawValue }
        let copies: Int = min(status.replicas, admitted.count) / (site == nil ? 1 : status.sites?.count ?? 1)
        isCutOff = !servesAlone && !hasQuorum && 2 * admitted.count(where: \.reachable) <= copies
    }

    func reply(to question: Question) -> Reply {
        switch question {
        case .info: info
        case .myid: .string(master.id)
        // Clients then ask the next node that they know.
        case _ where isCutOff: .error("CLUSTERDOWN this node cannot reach enough members to serve: ask another one")
        case .nodes: nodes
        case .shards: shards
        case .slots: slots
        }
    }

    private var info: Reply {
        let served = hasQuorum ? Self.slotCount : 0
        let lines = [
            "state:\(hasQuorum ? "ok" : "fail")", "slots_assigned:\(Self.slotCount)", "slots_ok:\(served)",
            "slots_pfail:0", "slots_fail:\(Self.slotCount - served)", "known_nodes:\(1 + replicas.count)", "size:1",
            "current_epoch:0", "my_epoch:0",
        ]
        return .text(lines.map { "cluster_\($0)\r\n" }.joined())
    }

    private var nodes: Reply {
        func line(_ node: Node, _ rest: String) -> String {
            "\(node.id) \(node.endpoint.host):\(node.endpoint.port)@0 \(rest)\n"
        }
        let others = replicas.map { node in
            let (flags, link) = node.isReachable ? ("slave", "connected") : ("slave,fail", "disconnected")
            return line(node, "\(flags) \(master.id) 0 0 0 \(link)")
        }
        return .text(line(master, "myself,master - 0 0 0 connected 0-\(Self.lastSlot)") + others.joined())
    }

    private var shards: Reply {
        let nodes = ([master] + replicas).map { node in
            Reply.fields([
                "id": .string(node.id), "port": .integer(node.endpoint.port), "ip": .string(node.endpoint.host),
                "endpoint": .string(node.endpoint.host), "role": .string(node.id == master.id ? "master" : "replica"),
                "replication-offset": .integer(0), "health": .string(node.isReachable ? "online" : "fail"),
            ])
        }
        return .array([.fields(["slots": .array([.integer(0), .integer(Self.lastSlot)]), "nodes": .array(nodes)])])
    }

    /// Like Redis, it leaves out the replicas that have failed.
    private var slots: Reply {
        let nodes = ([master] + replicas).filter(\.isReachable).map { node in
            Reply.array([.string(node.endpoint.host), .integer(node.endpoint.port), .string(node.id), .map([])])
        }
        return .array([.array([.integer(0), .integer(Self.lastSlot)] + nodes)])
    }
}
