import ConnectionAdmission
import NIOCore
import NodeGate
import NodeMetrics
import RedisCommands
import RedisScripts
import StateMachines
import Synchronization

/// `INFO`
struct ServerInfo {
    typealias Size = (database: Int, keys: Int, expiring: Int)

    enum Section: String, CaseIterable {
        case server, clients, memory, persistence, stats, replication, cluster, keyspace, sentinel
    }

    /// The release of Redis whose replies these are. Clients choose their commands by it.
    static let redisVersion = RedisInterpreter.redisVersion

    let api: RedisAPI
    let port: Int
    let sizes: [Size]
    var sentinelLines: [String] = []

    /// Returns the sections that the arguments of `INFO` name.
    static func sections(
        in arguments: [ByteBuffer], among offered: [Section] = Section.allCases.filter { $0 != .sentinel }
    ) -> [Section] {
        let names = arguments.dropFirst().map(\.keyword)
        let wantsAll = names.isEmpty || names.contains { ["all", "default", "everything"].contains($0) }
        return offered.filter { wantsAll || names.contains($0.rawValue) }
    }

    /// `INFO [section …]`
    static func command(_ arguments: [ByteBuffer], at api: RedisAPI, port: Int, for caller: Requester?) -> Command {
        let sections = sections(in: arguments)
        func reply(keys: [Int]) -> Command {
            // Members do not count the keys that expire.
            .reply(ServerInfo(api: api, port: port, sizes: keys.enumerated().map { ($0, $1, 0) }).reply(with: sections))
        }
        // As a query, it also waits for the earlier reads of its connection, which count as hits or misses.
        guard sections.contains(.keyspace) || sections.contains(.stats) else { return reply(keys: []) }
        let query = Command.Query.status(asksMembers: false) { status in
            guard sections.contains(.keyspace) else { return reply(keys: []) }
            return api.databaseSizes.command(
                total: status.estimatedKeyCount ?? 0, mayList: caller?.mayListAllKeys ?? true, at: api.wallClock(),
                then: reply)
        }
        return .query(query)
    }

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
            return [
                "redis_version:\(Self.redisVersion)", "redis_mode:\(api.mode)", "toystore_version:\(Release.version)",
                "tcp_port:\(port)", "uptime_in_seconds:\(api.created.secondsAgo)",
                "uptime_in_days:\(api.created.secondsAgo / 86_400)",
            ]
        case .clients:
            return [
                "connected_clients:\(api.clients.count)", "maxclients:\(api.connections.limit)",
                "blocked_clients:\(api.atomic?.blockedCount ?? 0)",
            ]
        case .memory:
            let bytes = ProcessReadings.readResidentBytes() ?? 0
            let peak = max(bytes, ProcessReadings.readPeakResidentBytes())
            return [
                "used_memory:\(bytes)", "used_memory_rss:\(bytes)", "number_of_cached_scripts:\(api.scripts.count)",
                "maxmemory:0", "maxmemory_policy:\(api.configuration.memoryPolicy)",
                "used_memory_human:\(bytes >> 20)M", "used_memory_peak:\(peak)",
                "used_memory_peak_human:\(peak >> 20)M",
            ]
        case .persistence:
            return ["loading:0", "rdb_bgsave_in_progress:0", "aof_rewrite_in_progress:0"]
        case .stats:
            return [
                "total_connections_received:\(api.acceptedConnections.load(ordering: .relaxed))",
                "total_commands_processed:\(api.commandCount.load(ordering: .relaxed))",
                "evicted_keys:\(api.configuration.expiredEarly?() ?? 0)",
                "keyspace_hits:\(api.hits.load(ordering: .relaxed))",
                "keyspace_misses:\(api.misses.load(ordering: .relaxed))",
                "pubsub_channels:\(api.subscriptions.channelCount)",
                "pubsub_patterns:\(api.subscriptions.patternCount)",
            ]
        case .replication:
            return (api.isCutOff ? ["role:slave", "master_link_status:down"] : ["role:master"]) + ["connected_slaves:0"]
        case .sentinel:
            return sentinelLines
        case .cluster:
            // The cluster client of redis-py 4 insists on it.
            return ["cluster_enabled:\(api.atomic == nil ? 1 : 0)"]
        case .keyspace:
            // Some parsers of this line need all three fields.
            return sizes.filter { $0.keys > 0 }.map {
                "db\($0.database):keys=\($0.keys),expires=\($0.expiring),avg_ttl=0"
            }
        }
    }
}

extension NIODeadline {
    var secondsAgo: Int64 { (NIODeadline.now() - self).nanoseconds / 1_000_000_000 }
}
