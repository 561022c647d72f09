import NodeCore
import RedisCommands
import StateMachines

/// The figures in the reply to `INFO`.
struct ServerInfo: Sendable {
    enum Section: String, CaseIterable {
        case server, clients, memory, persistence, stats, replication, cluster, keyspace

        /// Returns the sections that the arguments of `INFO` ask for.
        static func named(_ names: [String]) -> [Section] {
            let wantsAll = names.isEmpty || names.contains { ["all", "default", "everything"].contains($0) }
            return allCases.filter { wantsAll || names.contains($0.rawValue) }
        }
    }

    /// The release of Redis whose replies these are. Clients choose their commands by it.
    static let redisVersion = "7.0.0"

    let port: Int
    let uptimeSeconds: UInt64
    let openConnections: Int
    let acceptedConnections: Int
    let commands: Int
    let residentBytes: Int
    /// The number of keys in the cluster, if it is known.
    var keys: Int?

    func reply(with sections: [Section]) -> Reply {
        let paragraphs = sections.map { section in
            let title = "# " + section.rawValue.prefix(1).uppercased() + String(section.rawValue.dropFirst())
            return ([title] + lines(of: section)).map { $0 + "\r\n" }.joined()
        }
        return .text(paragraphs.joined(separator: "\r\n"))
    }

    private func lines(of section: Section) -> [String] {
        switch section {
        case .server:
            [
                "redis_version:\(Self.redisVersion)", "redis_mode:standalone", "toystore_version:\(Release.version)",
                "tcp_port:\(port)", "uptime_in_seconds:\(uptimeSeconds)",
            ]
        case .clients: ["connected_clients:\(openConnections)", "blocked_clients:0"]
        case .memory:
            ["used_memory:\(residentBytes)", "used_memory_rss:\(residentBytes)", "maxmemory_policy:noeviction"]
        case .persistence: ["loading:0", "rdb_bgsave_in_progress:0", "aof_rewrite_in_progress:0"]
        case .stats: ["total_connections_received:\(acceptedConnections)", "total_commands_processed:\(commands)"]
        case .replication: ["role:master", "connected_slaves:0"]
        // The cluster client of redis-py 4 insists on it.
        case .cluster: ["cluster_enabled:1"]
        // Some parsers of this line need all three fields. Members do not count the keys that expire.
        case .keyspace: keys.flatMap { $0 > 0 ? ["db0:keys=\($0),expires=0,avg_ttl=0"] : nil } ?? []
        }
    }
}

extension ClusterStatus {
    /// The number of keys in the cluster: the average of the partitions that the answering members hold, times the
    /// number of partitions. It is `nil` if these members hold none.
    var estimatedKeyCount: Int? {
        let holders = members.filter { $0.answered && $0.partitionsHeld > 0 }
        let keys = holders.reduce(0) { $0 + Double($1.keys) }
        let held = holders.reduce(0) { $0 + Double($1.partitionsHeld) }
        return Int(exactly: (keys * Double(partitions) / held).rounded())
    }
}
