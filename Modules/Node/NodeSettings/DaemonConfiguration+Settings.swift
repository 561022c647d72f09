import ClusterSecrets
import Coordinator
import NodeControl
import NodeRuntime
import RequestTracing
import Ring
import StateMachines
import Storage

// The settings of a node. Each is declared only here; `Setting` says what is derived from a declaration.

extension DaemonConfiguration: Configurable {
    /// The settings of all sections.
    package static let settings =
        AddressSettings.settings + ClusterSettings.settings + StorageSettings.settings + RequestSettings.settings
        + ProcessSettings.settings + SecuritySettings.settings

    /// Where the node listens, and which cluster it joins.
    package enum AddressSettings: SettingSection {
        package static let title = "Addresses"
        package static let settings: [Setting<DaemonConfiguration>] = [
            Setting(
                "host", \.server.host, .host,
                "The address to listen on, which is also advertised to other nodes. With a seed on another machine, "
                    + "the default is the address by which the node reaches that."),
            Setting(
                "advertise", \.server.advertisedHost, .host, default: "the host",
                "The address at which other nodes reach this one."),
            Setting("port", \.server.port, .port(from: 1), "The base port: TCP for RPC, UDP for gossip."),
            Setting(
                "http-port", \.server.httpPort, .port(from: 0), default: "port + 1",
                "The port of HTTP; 0 disables it."),
            Setting(
                "redis-port", \.server.respPort, .port(from: 0), default: "port + 2",
                "The port of the Redis protocol; 0 disables it."
            ).alsoNamed("resp-port"),
            Setting(
                "redis-atomic-port", \.server.atomicRedisPort, .port(from: 0), default: "none",
                "The port that is one standalone Redis, for job queues."),
            Setting(
                "redis-sentinel-port", \.server.sentinelPort, .port(from: 0), default: "none",
                "The port of Redis Sentinel, for the atomic port."),
            Setting(
                "redis-sentinel-name", \.sentinelName, .name(ofByteCount: 1...Member.nameByteLimit),
                "The master's name at the Sentinel port."),
            Setting(
                "redis-advertise", \.advertisedRedisEndpoint, .hostAndPort, default: "none",
                "The only address that clients of Redis Cluster are given, behind a port mapping or a proxy."
            ).alsoNamed("resp-advertise"),
            Setting(
                "seed", each: \.server.seeds, .endpoint, plural: "seeds",
                "A member of the cluster to join; may be repeated. Without one, the node creates a cluster."),
            Setting(
                "expect", \.server.expectedNodes, .number(in: FormationNote.nodeLimits), default: "none",
                "The number of new nodes that create a cluster together, if no seed belongs to one."),
        ]
    }

    /// The node's role in its cluster, and the fixed properties of a new cluster.
    package enum ClusterSettings: SettingSection {
        package static let title = "Cluster"
        package static let settings: [Setting<DaemonConfiguration>] = [
            Setting(
                "name", \.server.name, .name(ofByteCount: 1...Member.nameByteLimit), default: "<advertise>-<port>",
                "The node's name, unique in its cluster."),
            Setting(
                "zone", \.server.zone, .name(ofByteCount: 0...Member.nameByteLimit),
                "What fails together with the node, such as a rack; replicas are placed in different zones."),
            Setting(
                "weight", \.server.weight, .number(in: Member.weightLimits),
                "The node's share of the data, relative to other members."),
            Setting(
                "join", \.server.joinMode, .choice,
                "Whether a joining node gets its share of the data at once, or waits until an operator admits it."),
            Setting(
                "replace", \.server.replacedMember, .name(ofByteCount: 1...Member.nameByteLimit), default: "none",
                "The member whose place a joining node takes, by name or ID. If that one has failed, it is removed."),
            Setting(
                "cluster", \.server.cluster, .name(ofByteCount: 1...Member.nameByteLimit),
                "The cluster's name. Nodes with another one are rejected."),
            Setting(
                "partitions", \.server.partitions, .powerOfTwo(in: RingConfiguration.partitionLimits),
                default: "\(RingConfiguration.standard.partitions), or as in the cluster that the node joins",
                "The number of partitions of a new cluster, a power of two. It cannot be changed later."),
            Setting(
                "replicas", \.server.replicas, .number(in: RingConfiguration.replicaLimits),
                default: "\(RingConfiguration.standard.replicas), or as in the cluster that the node joins",
                "The number of replicas of each value in a new cluster. It cannot be changed later."),
            Setting(
                "hash", \.server.hash, .choice,
                default: "\(RingConfiguration.standard.hash), or as in the cluster that the node joins",
                "The hash function that maps keys to partitions in a new cluster. It cannot be changed later."),
            Setting(
                "evict-after", \.server.evictAfter,
                .word("never", or: .duration(in: .seconds(5) ... .seconds(365 * 86_400))),
                "Removes a member for good that has been down for this long, if enough copies and zones remain."),
        ]
    }

    /// How the node stores its data.
    package enum StorageSettings: SettingSection {
        package static let title = "Storage"
        private static let standardReserve =
            "1/\(LogEngine.Configuration.reserveDivisor) of the disk, from "
            + ByteCountText.describe(LogEngine.Configuration.reserveLimits.lowerBound) + " to "
            + ByteCountText.describe(LogEngine.Configuration.reserveLimits.upperBound)
        package static let settings: [Setting<DaemonConfiguration>] = [
            Setting(
                "data-dir", \.server.dataDirectory, .path(.directory), default: "toystore-data/<host>-<port>",
                "The directory of the data and of the node's identity."
            ).alsoNamed("data"),
            Setting(
                "engine", \.server.engine,
                .choice.refusing("rocksdb", because: "this build does not have the engine rocksdb"),
                "The storage engine. With memory, all data is lost when the node stops."),
            Setting(
                "durability", \.server.durability, .choice,
                "Whether a write is synced to disk before it is acknowledged, within a second, or once 2 MiB are unsynced."
            ),
            Setting(
                "disk-reserve", \.server.diskReserve, .byteCount(in: 4 << 20...1 << 40),
                default: standardReserve,
                "Disk space that new values leave free, so that deletes still work on a full node."),
            Setting(
                "when-full", \.server.whenFull, .choice,
                "Whether a node that is short of disk or memory first deletes values that have an expiry."),
            Setting(
                "accept-loss", \.server.acceptsLoss, .onOrOff,
                "Whether to give up records that were lost with damaged files. Their keys then count as absent."),
            Setting(
                "hint-limit", \.server.hintLimit, .number(in: 0...100_000_000),
                "The number of hints for single keys. Beyond it, a hint stands for a whole partition."),
            Setting(
                "transfer-rate", \.server.transferRate, .word("unlimited", or: .byteCount(in: 64 << 10...1 << 40)),
                "The maximum bytes per second for each of these: pulling partitions, handing them off, hints, repairs."),
            Setting(
                "transfer-floor", \.server.transferFloor, .byteCount(in: 1 << 20...64 << 20),
                "The minimum bytes per second for transfers at a busy node. Above it, they get a quarter of the time."
            ),
            Setting(
                "compare-every", \.server.compareEvery, .duration(in: .seconds(1) ... .seconds(365 * 86_400)),
                "The time within which the node compares its copies with every other owner, and repairs them."),
            Setting(
                "scrub-every", \.server.scrubEvery, .duration(in: .seconds(1) ... .seconds(365 * 86_400)),
                "The time within which the node reads all of its data to find damage."),
            Setting(
                "reap-every", \.server.reapEvery, .duration(in: .seconds(1) ... .seconds(365 * 86_400)),
                "The time between two rounds in which the node frees the space of deleted and expired keys."),
            Setting(
                "feed-history", \.server.feedHistory, .duration(in: .seconds(1) ... .seconds(365 * 86_400)),
                "How long a feed may pause. While feeds are read, the space of deleted keys is freed that much later."),
            Setting(
                "trust-disk-after", \.server.trustDiskAfter,
                .word("never", or: .duration(in: .seconds(1) ... .seconds(86_400))),
                "How long a node that has started waits for a member that is down, before it votes in atomic operations."
            ),
            Setting(
                "archive", \.server.archive.place, .place, default: "none",
                "The shared folder or s3://BUCKET/PREFIX in which the cluster keeps its restore points."),
            Setting(
                "archive-every", \.server.archive.interval, .duration(in: .seconds(1) ... .seconds(86_400)),
                "The time between two restore points."),
            Setting(
                "archive-keep", \.server.archive.retention, .duration(in: .seconds(1) ... .seconds(3650 * 86_400)),
                "How far back the archive can restore."),
            Setting(
                "archive-key-file", \.server.archive.keyFile, .path(.file), default: "none",
                "The key that encrypts the archive, from toystore secret FILE."),
        ]
    }

    /// Defaults and limits for requests, and access over HTTP.
    package enum RequestSettings: SettingSection {
        package static let title = "Requests"
        package static let settings: [Setting<DaemonConfiguration>] = [
            Setting(
                "read", \.server.read, .quorum,
                "R: how many replicas answer a read, unless the request sets it; local is a majority of those in "
                    + "this node's zone."),
            Setting(
                "write", \.server.write, .quorum,
                "W: how many replicas store a write before it is acknowledged, unless the request sets it."),
            Setting(
                "hedging", \.server.isHedging, .onOrOff,
                "Whether a read first asks only as many replicas as it needs, and more if those are slow."),
            Setting(
                "timeout", \.server.timeout, .duration(in: .milliseconds(1)...RequestOptions.timeoutLimit),
                "The time limit of requests that do not set their own, such as 500ms or 5s."),
            // With its key and its media type, a value of 7 MiB fits into an object of 8 MiB.
            Setting(
                "max-value-size", \.server.valueByteLimit, .byteCount(in: 1...7 << 20),
                "The maximum size of a value, such as 4096, 512KiB or 1MiB."),
            Setting(
                "redis-strict", \.isRedisStrict, .onOrOff,
                "Whether every write of a Redis client is atomic, and every read strict."),
            Setting(
                "redis-multi", \.redisMulti, .choice,
                "Whether MULTI and MSET are atomic and have one key, or may have several and are atomic per key."),
            Setting(
                "redis-outage", \.redisOutage, .choice,
                "How commands fail at the atomic port in an outage: with explicit codes, or so that clients retry."),
            Setting(
                "redis-flush", \.redisFlush, .choice,
                "Which databases Redis clients may flush: 1 to 15, or also 0, which has the keys of other clients."),
            Setting(
                "script-time-limit", \.server.scriptTimeLimit,
                .duration(in: .milliseconds(10)...RequestOptions.timeoutLimit),
                "The processor time of a script or a transaction of a Redis client. Keep it below the timeout."),
            // These two follow max-value-size and script-time-limit, which set them too.
            Setting(
                "redis-atomic-value-size", \.server.atomicValueByteLimit,
                .word("auto", or: .byteCount(in: ServerConfiguration.atomicValueSizes)),
                "The maximum size of a value at the atomic port, in place of max-value-size."),
            Setting(
                "redis-atomic-time-limit", \.server.atomicTimeLimit,
                .duration(in: .milliseconds(10) ... .seconds(300)),
                "The processor time of a command at the atomic port, in place of script-time-limit."),
            Setting(
                "invocation-ids", \.invocationIDs, .choice,
                "Whether the invocation ID of an AWS SDK makes a retried write count once."),
            Setting(
                "table-shards", \.server.tableShardCount, .powerOfTwo(in: ServerConfiguration.tableShardCounts),
                "The number of shards that all tables share. The first table fixes it."),
            Setting(
                "disks-are-encrypted", \.server.disksAreEncrypted, .trueOrFalse,
                "Declares that you have encrypted the data's disk, so that tables may ask for encryption."),
            Setting(
                "allow-origin", each: \.allowedOrigins, .origin, plural: "origins",
                "An origin whose web pages may use the node, such as https://example.org; may be repeated."),
            Setting(
                "allow-host", each: \.allowedHosts, .host, valueName: "name", plural: "names",
                "Another host name by which HTTP requests may address the node; may be repeated."),
        ]
    }

    /// The configuration file, threads, the log, and traces.
    package enum ProcessSettings: SettingSection {
        package static let title = ""
        package static let settings: [Setting<DaemonConfiguration>] = [
            Setting(file: "config", "A YAML file of settings. Its keys are the options without the leading dashes."),
            Setting(
                "event-loops", \.server.eventLoops, .number(in: 1...ServerConfiguration.eventLoopLimit),
                default: "one fewer than the usable cores", "The number of threads that serve requests."),
            Setting(
                "memory-limit", \.server.memoryLimit, .byteCount(in: 32 << 20...1 << 50),
                default: "that of the cgroup, of ulimit, or of the machine",
                "The memory that the node may use. Near it, new keys are refused."),
            Setting("log-level", \.logLevel, .choice, "The lowest level of messages that are logged."),
            Setting("log-format", \.logFormat, .choice, "The format of the log, and of the line “ready”."),
            Setting(
                "trace", \.server.tracing.sampling, .sampling,
                "Which requests are traced: none, those with a sampled traceparent, or also a fraction of the others."),
            Setting(
                "trace-limit", \.server.tracing.limit, .number(in: 1...10_000),
                "The most requests of clients that the node traces in one second."),
            Setting(
                "otlp-endpoint", \.otlpEndpoint, .httpServer, default: "none",
                "The OpenTelemetry collector that gets the spans over HTTP. Without one, they are logged."),
        ]
    }

    /// Encryption and authentication.
    package enum SecuritySettings: SettingSection {
        package static let title = "Security"
        package static let settings: [Setting<DaemonConfiguration>] = [
            Setting(
                "secret-file", \.server.secretFile, .path(.file), default: "none",
                "The cluster's secret, from toystore secret FILE. It turns on TLS, sealed gossip and tokens."),
            Setting(
                "insecure", \.server.isInsecure, .onOrOff,
                "Lets a node without a secret serve other machines. Anybody who reaches it can read and delete all data."
            ).asSwitch(),
            Setting(
                "keep-plaintext", \.server.keepsPlaintext, .onOrOff,
                "Keeps a node that gets a secret open to everybody, until toystore security require."
            ).asSwitch(),
            Setting(
                "tls-cert", \.server.certificateFile, .path(.file), default: "derived from the secret",
                "A certificate of your own for clients, with its chain, in PEM."),
            Setting(
                "tls-key", \.server.certificateKeyFile, .path(.file), default: "none",
                "The private key of that certificate."),
            Setting(
                "tls-ca", \.server.certificateAuthorityFile, .path(.file), default: "none",
                "The CA of that certificate. The node does not use one that it has not signed."),
            Setting(
                "tls-min-version", \.server.oldestTLSVersion, .choice,
                "The oldest version of TLS for clients of HTTP and Redis. The base port always needs 1.3."),
        ]
    }
}
