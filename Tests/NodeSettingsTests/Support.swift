import Coordinator
import Logging
import NodeControl
import NodeRuntime
import NodeSettings
import ProcessOutput
import RequestTracing
import StateMachines
import Storage
import Testing

// Tests compare configurations.
extension DaemonConfiguration: Equatable {
    /// Compares all properties, including those without a setting.
    package static func == (left: Self, right: Self) -> Bool { "\(left)" == "\(right)" }
}

/// Loads a configuration from the three sources. The file is called `node.yaml`.
func load(
    _ flags: [String: [String]] = [:], variables: [String: String] = [:], file: String? = nil
) throws(ConfigurationFailure) -> DaemonConfiguration {
    var flags = flags
    if file != nil { flags["config"] = ["node.yaml"] }
    return try DaemonConfiguration.load(
        arguments: flags, environment: variables, readFile: { _ in file ?? "" })
}

/// Returns the message of the failure, or `nil` if the configuration loads.
func refusal(
    _ flags: [String: [String]] = [:], variables: [String: String] = [:], file: String? = nil
) -> String? {
    do {
        _ = try load(flags, variables: variables, file: file)
        return nil
    } catch {
        return error.description
    }
}

/// Two values of a setting, and a check of the configuration with the first.
struct Sample: CustomTestStringConvertible, Sendable {
    let key: String
    let first: String
    let second: String
    let isFirst: @Sendable (DaemonConfiguration) -> Bool

    var testDescription: String { key }

    var setting: Setting<DaemonConfiguration> {
        get throws { try #require(DaemonConfiguration.settings.first { $0.key == key }) }
    }

    init(
        _ key: String, _ first: String, _ second: String, isFirst: @escaping @Sendable (DaemonConfiguration) -> Bool
    ) {
        self.key = key
        self.first = first
        self.second = second
        self.isFirst = isFirst
    }

    static let all: [Sample] = [
        Sample("host", "10.0.0.1", "10.0.0.2") {
            $0.server.host == "10.0.0.1" && $0.server.advertisedHost == "10.0.0.1" && $0.server.name == "10.0.0.1-7400"
                && $0.server.dataDirectory == "toystore-data/10.0.0.1-7400"
        },
        Sample("advertise", "a.example", "b.example") {
            $0.server.host == "127.0.0.1" && $0.server.advertisedHost == "a.example"
                && $0.server.name == "a.example-7400"
                && $0.server.dataDirectory == "toystore-data/127.0.0.1-7400"
        },
        Sample("port", "8000", "9000") {
            $0.server.port == 8000 && $0.server.httpPort == 8001 && $0.server.respPort == 8002
                && $0.server.name == "127.0.0.1-8000"
        },
        Sample("http-port", "80", "0") { $0.server.httpPort == 80 && $0.server.respPort == 7402 },
        Sample("redis-port", "0", "6379") { $0.server.respPort == 0 && $0.server.httpPort == 7401 },
        Sample("redis-atomic-port", "6380", "0") { $0.server.atomicRedisPort == 6380 },
        Sample("redis-sentinel-port", "26379", "0") { $0.server.sentinelPort == 26379 },
        Sample("redis-sentinel-name", "jobs", "mail") { $0.sentinelName == "jobs" },
        Sample("redis-advertise", "a.example:6379", "b.example:1") {
            $0.advertisedRedisEndpoint == Endpoint(host: "a.example", port: 6379)
        },
        Sample("seed", "10.0.0.9", "10.0.0.8:7500") { $0.server.seeds == [Endpoint(host: "10.0.0.9", port: 7400)] },
        Sample("expect", "3", "2") { $0.server.expectedNodes == 3 },
        Sample("name", "left", "right") { $0.server.name == "left" },
        Sample("zone", "north", "south") { $0.server.zone == "north" },
        Sample("weight", "1", "10000") { $0.server.weight == 1 },
        Sample("join", "manual", "auto") { $0.server.joinMode == .manual },
        Sample("replace", "n4", "n5") { $0.server.replacedMember == "n4" },
        Sample("cluster", "blue", "green") { $0.server.cluster == "blue" },
        Sample("partitions", "64", "128") { $0.server.partitions == 64 },
        Sample("replicas", "5", "7") { $0.server.replicas == 5 },
        Sample("hash", "md5", "murmur3") { $0.server.hash.map { "\($0)" } == "md5" },
        Sample("evict-after", "2h", "3d") { $0.server.evictAfter == .seconds(7200) },
        Sample("data-dir", "/var/lib/toystore", "d") { $0.server.dataDirectory == "/var/lib/toystore" },
        Sample("engine", "memory", "log") { $0.server.engine == .memory },
        Sample("durability", "interval", "none") { $0.server.durability == .interval },
        Sample("disk-reserve", "64MiB", "1GiB") { $0.server.diskReserve == 64 << 20 },
        Sample("when-full", "expire-early", "refuse") { $0.server.whenFull == .expireEarly },
        Sample("accept-loss", "on", "off") { $0.server.acceptsLoss },
        Sample("hint-limit", "0", "5") { $0.server.hintLimit == 0 },
        Sample("transfer-rate", "20MiB", "1GiB") { $0.server.transferRate == 20 << 20 },
        Sample("transfer-floor", "8MiB", "1MiB") { $0.server.transferFloor == 8 << 20 },
        Sample("compare-every", "10s", "1h") { $0.server.compareEvery == .seconds(10) },
        Sample("scrub-every", "1h", "30d") { $0.server.scrubEvery == .seconds(3600) },
        Sample("reap-every", "5m", "1s") { $0.server.reapEvery == .seconds(300) },
        Sample("feed-history", "1h", "1s") { $0.server.feedHistory == .seconds(3600) },
        Sample("trust-disk-after", "never", "1m") { $0.server.trustDiskAfter == nil },
        Sample("archive", "s3://backups/shop", "/mnt/a") { $0.server.archive.place == "s3://backups/shop" },
        Sample("archive-every", "1m", "1s") { $0.server.archive.interval == .seconds(60) },
        Sample("archive-keep", "1h", "30d") { $0.server.archive.retention == .seconds(3600) },
        Sample("archive-key-file", "key", "/etc/key") { $0.server.archive.keyFile == "key" },
        Sample("read", "one", "2") { $0.server.read == .one },
        Sample("write", "2", "all") { $0.server.write == .count(2) },
        Sample("hedging", "off", "on") { !$0.server.isHedging },
        Sample("timeout", "250ms", "1m") { $0.server.timeout == .milliseconds(250) },
        Sample("max-value-size", "512KiB", "7MiB") { $0.server.valueByteLimit == 524_288 },
        Sample("redis-strict", "on", "off") { $0.isRedisStrict },
        Sample("redis-multi", "per-key", "atomic") { $0.redisMulti == .perKey },
        Sample("redis-outage", "reconnect", "codes") { $0.redisOutage == .reconnect },
        Sample("redis-flush", "all", "numbered") { $0.redisFlush == .all },
        Sample("script-time-limit", "200ms", "3s") { $0.server.scriptTimeLimit == .milliseconds(200) },
        Sample("redis-atomic-value-size", "9MiB", "auto") { $0.server.atomicValueByteLimit == 9 << 20 },
        Sample("redis-atomic-time-limit", "9s", "2m") { $0.server.atomicTimeLimit == .seconds(9) },
        Sample("invocation-ids", "ignore", "trust") { $0.invocationIDs == .ignore },
        Sample("table-shards", "4", "256") { $0.server.tableShardCount == 4 },
        Sample("disks-are-encrypted", "on", "off") { $0.server.disksAreEncrypted },
        Sample("allow-origin", "https://a.example", "http://localhost:3000") {
            $0.allowedOrigins == ["https://a.example"]
        },
        Sample("allow-host", "a.example", "b") { $0.allowedHosts == ["a.example"] },
        Sample("event-loops", "3", "64") { $0.server.eventLoops == 3 },
        Sample("memory-limit", "2GiB", "64MiB") { $0.server.memoryLimit == 2 << 30 },
        Sample("log-level", "debug", "error") { $0.logLevel == .debug },
        Sample("log-format", "json", "text") { $0.logFormat == .json },
        Sample("trace", "0.25", "off") { $0.server.tracing.sampling == .fraction(0.25) },
        Sample("trace-limit", "500", "1") { $0.server.tracing.limit == 500 },
        Sample("otlp-endpoint", "http://a.example:4318", "http://[::1]:80") {
            $0.otlpEndpoint == Endpoint(host: "a.example", port: 4318)
        },
    ]
}
