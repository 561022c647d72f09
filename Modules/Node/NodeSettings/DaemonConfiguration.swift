import Logging
import NodeRuntime
import ProcessOutput
import StateMachines

/// The configuration of the process `toystore-node`: that of the node itself, and that of the process.
///
/// ``Configurable/load(arguments:environment:readFile:)`` returns a complete configuration within all limits.
package struct DaemonConfiguration: Sendable {
    /// What the shared Redis port does with a transaction or an `MSET` that has several keys.
    package enum RedisMulti: String, CaseIterable, Sendable {
        /// It refuses them, so all that it accepts is atomic.
        case atomic
        /// It accepts them, although they are atomic only for each key.
        case perKey = "per-key"
    }

    /// The databases that Redis clients may flush.
    package enum RedisFlush: String, CaseIterable, Sendable {
        /// 1 to 15.
        case numbered
        /// Also database 0, which has the keys of all other clients.
        case all
    }

    /// What a client of the atomic port gets in an outage.
    package enum RedisOutage: String, CaseIterable, Sendable {
        /// An error that tells whether the command may have been applied.
        case codes
        /// What makes the clients of Redis try again.
        case reconnect
    }

    /// Whether the invocation ID of an AWS SDK makes its retries count once.
    package enum InvocationIDs: String, CaseIterable, Sendable {
        case trust
        case ignore
    }

    /// The configuration of the node, which also has the defaults.
    package var server = ServerConfiguration()
    /// The origins whose web pages may use the node.
    package var allowedOrigins: [String] = []
    /// Further host names by which HTTP requests may address the node.
    package var allowedHosts: [String] = []
    /// The address that clients of Redis Cluster are told to use, or `nil` for those of the members.
    package var advertisedRedisEndpoint: Endpoint?
    /// The name by which clients ask the Sentinel port for the master.
    package var sentinelName: String = "mymaster"
    /// Whether every write of a Redis client is atomic, and every read strict.
    package var isRedisStrict = false
    package var redisMulti = RedisMulti.atomic
    package var redisFlush = RedisFlush.numbered
    package var redisOutage: RedisOutage = .codes
    package var invocationIDs: InvocationIDs = .trust
    /// Where the path of the secret's file was given.
    var secretFileOrigin: SettingOrigin = .flag("secret-file")
    /// Where the path of the certificate was given.
    var certificateOrigin: SettingOrigin = .flag("tls-cert")
    /// The lowest level of messages that are logged.
    package var logLevel = Logger.Level.info
    /// The format of log lines.
    package var logFormat = LogLine.Format.text
    /// The OpenTelemetry collector that gets the spans, or `nil` to log them.
    package var otlpEndpoint: Endpoint?

    /// Creates the default configuration: a cluster of one on this host.
    package init() {}
}
