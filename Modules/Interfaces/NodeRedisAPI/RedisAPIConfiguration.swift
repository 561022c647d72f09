import ConnectionAdmission
import RedisCommands
import RedisScripts
import StateMachines

/// Limits and timeouts of the Redis interface. The defaults suit a node of any size.
package struct RedisAPIConfiguration: Sendable {
    /// How long a connection may be idle. It is long, because the pools of Redis clients expect connections to stay.
    package var idleTimeout: Duration = .seconds(3600)
    /// How long a client may take to send one command.
    package var commandTimeout: Duration = .seconds(60)
    /// How long a client may go without reading its replies before the connection is closed.
    package var stallTimeout: Duration = .seconds(10)
    /// The same while unread replies fill more than half of the budget of all connections.
    package var pressedStallTimeout: Duration = .seconds(2)
    /// How long commands in progress may take to finish when the server stops.
    package var stopGrace: Duration = .seconds(5)
    /// The number of arguments of a command, including its name.
    package var argumentLimit = 65_536
    /// The bytes of a command or a transaction, and of the commands that a client sends ahead while it does not
    /// read. It is raised if the node's largest value needs more.
    package var commandByteLimit = 32 << 20
    /// The bytes of the commands of all connections together, not counting the first 64 KiB of each. A connection whose
    /// commands grow beyond it gets an error, and is closed. Subscriptions may take another quarter of this.
    package var inputByteLimit = 256 << 20
    /// The address that clients of Redis Cluster are told to use, behind a port mapping or a proxy. Without it, they
    /// get the address of their connection, and those of the other members.
    package var advertised: Endpoint?
    /// The name or the address at which other nodes reach this one.
    package var host: String?
    /// Whether this is the atomic port, whose databases are groups.
    package var isAtomic: Bool = false
    /// Whether this is the Sentinel port, which needs ``failover``.
    package var isSentinel: Bool = false
    /// What the atomic port and the Sentinel port know about who can serve.
    package var failover: FailoverWatch?
    /// Whether commands fail in an outage as those of a Redis do: with `LOADING`, or with the end of the connection.
    package var reconnectsInOutage: Bool = false
    /// The limits of the atomic port, which replace those above.
    package var databases: DatabaseLimits? {
        didSet {
            guard let databases else { return }
            argumentLimit = databases.stepBytes / 128
            commandByteLimit = max(databases.stepBytes, CopyRequest.itemByteLimit)
            inputByteLimit = max(inputByteLimit, databases.queueBytes)
        }
    }
    /// Whether every write is an atomic operation, and every read is strict.
    package var isStrict = false
    /// Whether a transaction or an `MSET` may have several keys, and is then atomic only for each.
    package var runsTransactionsPerKey = false
    /// Whether `FLUSHALL`, and `FLUSHDB` in database 0, are allowed.
    package var flushesAll = false
    /// The processor time of the scripts and transactions that need no proposer: those without a key or a write.
    package var scriptTimeLimit: Duration = RedisInterpreter.standardTimeLimit
    /// Runs scripts without a key, and long transactions that only read, on any thread.
    var performWithoutKey: @Sendable (@escaping @Sendable () -> Void) -> Void = RedisInterpreter.performWithoutKey
    /// Whether the node's writes are on a disk, for `CONFIG GET`.
    package var isOnDisk = true
    /// Whether R and W are 1, so that the node keeps the clients of Redis Cluster even if it reaches no other member.
    package var servesAlone = false
    /// Whether a local quorum is enough for R and W, so that the node keeps them while other sites are cut off.
    package var servesLocally: Bool = false
    /// Logs why a connection was ended or a command refused, because its client may not show that.
    package var warn: @Sendable (String) -> Void = { _ in }
    /// Counts a command that was refused or is unknown.
    package var countRefusal: @Sendable () -> Void = {}
    /// Returns the number of keys that the node has expired early; `nil` if those of this port never do.
    package var expiredEarly: (@Sendable () -> UInt64)?
    /// What Redis calls that.
    var memoryPolicy: String { expiredEarly == nil ? "noeviction" : "volatile-ttl" }
    /// Adds handlers in front of the protocol to each connection.
    package var prepareChannel: ChannelPreparation = { _, _ in }

    /// Creates the default configuration.
    package init() {}
}
