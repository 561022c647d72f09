import NIOCore
import NodeGate
import RedisCommands
import StateMachines

/// The commands of the Sentinel port: what clients ask of Redis Sentinel.
struct SentinelCommands {
    /// The commands that are the same at all ports.
    private static let common: [CommandName] = [
        .ping, .echo, .hello, .auth, .client, .quit, .reset, .subscribe, .psubscribe, .unsubscribe, .punsubscribe,
    ]
    private static let subcommands: [String] = [
        "ckquorum", "get-master-addr-by-name", "master", "masters", "myid", "replicas", "sentinels", "slaves",
    ]

    private let api: RedisAPI
    private let name: String
    private let own: Candidate
    private let choice: MasterChoice

    init(at api: RedisAPI, watch: FailoverWatch) {
        self.api = api
        name = watch.masterName
        own = watch.own
        choice = watch.choice
    }

    /// Returns whether the connection is closed without a reply, because there is no master to name. Lettuce, Redisson,
    /// node-redis and redis-rs ask the next Sentinel only then. What an operator needs to find the cause still works.
    func hangsUp(at arguments: [ByteBuffer]) -> Bool {
        guard choice.master == nil else { return false }
        let words: [String] = arguments.prefix(2).map(\.keyword)
        return !["auth", "info"].contains(words[0]) && words != ["sentinel", "ckquorum"]
    }

    /// Returns the reply to a command; `nil` if all ports do the same.
    func reply(to arguments: [ByteBuffer], by login: RedisLogin) -> Reply? {
        let keyword = arguments[0].keyword
        guard !Self.common.contains(where: { $0.rawValue == keyword }) else { return nil }
        do throws(CommandError) {
            try login.check(ClientOperation(.status))
            switch (keyword, arguments.count) {
            case ("sentinel", 2...): return try sentinel(arguments)
            case ("role", 1): return .array([.string("sentinel"), .array([.string(name)])])
            case ("sentinel", _), ("role", _): throw CommandError.argumentCount(of: keyword)
            case ("info", _): return info(arguments)
            default:
                throw CommandError(
                    "unknown command '\(arguments[0].excerpt)': this is a Sentinel, and the data is at \(own.endpoint)")
            }
        } catch {
            return .error(error.text)
        }
    }

    private func sentinel(_ arguments: [ByteBuffer]) throws(CommandError) -> Reply {
        let isKnown = arguments.last == ByteBuffer(string: name)
        switch (arguments[1].keyword, arguments.count) {
        case ("masters", 2):
            return .array([masterEntry])
        case ("get-master-addr-by-name", 3):
            guard isKnown, let master = choice.master?.endpoint else { return .nullArray }
            return .array([.string(master.host), .string("\(master.port)")])
        case ("master", 3) where isKnown:
            return masterEntry
        case ("sentinels", 3) where isKnown:
            return .array(otherSentinels)
        case ("myid", 2):
            return .string(choice.sentinels.first { $0.value.endpoint == own.endpoint }?.key.description ?? "")
        case ("ckquorum", 3) where isKnown:
            guard choice.master != nil else { return .error("NOQUORUM this Sentinel reaches no node that can serve") }
            let count = choice.candidates.count { $0.value.sentinelPort != 0 }
            return .status("OK \(count) usable Sentinels. Quorum and failover authorization can be reached")
        case ("ckquorum", 3), ("master", 3), ("sentinels", 3), ("replicas", 3), ("slaves", 3):
            guard isKnown else { throw CommandError("No such master with that name") }
            // Some clients check that a replica says so in ROLE, which a member that serves does not.
            return .array([])
        default:
            return try Reply(helpFor: "sentinel", Self.subcommands, arguments)
        }
    }

    private var address: Endpoint { choice.lastNamed ?? own.endpoint }

    /// Predis reads the first five fields by their positions, also those of a Sentinel.
    private var masterEntry: Reply {
        let id: String = choice.candidates.first { $0.value == choice.master }?.key.description ?? ""
        return Self.entry([
            "name": name, "ip": address.host, "port": "\(address.port)", "runid": id,
            "flags": "master", "role-reported": "master", "num-slaves": "0",
            "num-other-sentinels": "\(otherSentinels.count)", "quorum": "1",
        ])
    }

    private var otherSentinels: [Reply] {
        let others = choice.sentinels.filter { $0.value.endpoint != own.endpoint }
        return others.sorted { $0.key < $1.key }.map { id, member in
            Self.entry([
                "name": "\(id)", "ip": member.endpoint.host, "port": "\(member.sentinelPort)", "runid": "\(id)",
                "flags": choice.candidates[id] == nil ? "s_down,sentinel" : "sentinel",
            ])
        }
    }

    private static func entry(_ fields: KeyValuePairs<String, String>) -> Reply {
        .map(fields.flatMap { [Reply.string($0.key), Reply.string($0.value)] })
    }

    /// `INFO [section …]`
    private func info(_ arguments: [ByteBuffer]) -> Reply {
        let lines: [String] = [
            "sentinel_masters:1",
            "master0:name=\(name),status=\(choice.master == nil ? "sdown" : "ok"),address=\(address),slaves=0,"
                + "sentinels=\(otherSentinels.count + 1)",
        ]
        return ServerInfo(api: api, port: own.sentinelPort, sizes: [], sentinelLines: lines)
            .reply(with: ServerInfo.sections(in: arguments, among: [.server, .clients, .sentinel]))
    }
}
