import Coordinator
import StateMachines

/// The configuration of a request shard.
package struct ShardConfiguration: Sendable {
    /// The default of R. If it is local, the node's own reads and those that name PR use the usual majority.
    package var read = QuorumSize.quorum
    /// The default of W. If it is local, the writes that name PW or DW use the usual majority.
    package var write = QuorumSize.quorum
    /// The default timeout of a request, in nanoseconds.
    package var timeout = RequestOptions.standardTimeout.nanoseconds
    /// The maximum timeout of a request, in nanoseconds. A longer one is shortened to it.
    package var timeoutLimit = RequestOptions.timeoutLimit.nanoseconds
    /// The time after which a request also uses a fallback for each replica that has not answered, in nanoseconds.
    ///
    /// It limits other waits for slow nodes too:
    /// - A forwarded write's coordinator is asked at this interval whether it is still running.
    /// - After its response, a read waits this long for copies to repair; after `differentView`, up to its deadline.
    /// - A strict read that writes back its result sends it to all other replicas after this time.
    /// - If the local copy of a key is damaged, a write waits at most twice as long for those of other replicas.
    package var fallbackDelay: Int64 = 300_000_000
    /// The time within which another node can apply a write that this node has forwarded to it, in nanoseconds. If it
    /// stops, the client learns after about this time that the outcome is unknown. With 0, there is no such limit, and
    /// no question for the time. Only the model checker sets that, because its states have no clocks.
    package var leaseDuration: Int64 = 600_000_000
    /// The time after a response of a coordinator in which further writes are sent to it at once, in nanoseconds.
    /// Later, it is first asked for its time. If it stops, only writes of this period have an unknown outcome.
    package var leaseFreshness: Int64 = 30_000_000
    /// The bounds of the time that a coordinator has to report its time, in nanoseconds. Within them, it is a few round
    /// trips. After it, another node coordinates the write.
    package var coordinatorPatience: ClosedRange<Int64> = 100_000_000...300_000_000
    /// The start of this process, a random number.
    package var bootID: UInt64 = 0
    /// The number of the shard among those of its node.
    package var index = 0
    /// Whether a read first asks only as many holders as it needs, and the others if these are slow. If not, it asks
    /// all holders at once.
    package var isHedging = true
    /// Whether the driver traces requests, and so needs the effect `followUp`.
    package var isTraced = false
    /// The bounds of the time that a hedged read waits before it asks the other holders, in nanoseconds. Within them,
    /// it is the time in which 19 of 20 holders answer.
    package var hedgeDelay: ClosedRange<Int64> = 1_000_000...300_000_000
    /// The minimum time after which a request is retried if a replica disagreed about the partition, in nanoseconds. A
    /// new view triggers the retry earlier. Without one, the other node may have been outdated.
    package var retryDelay: Int64 = 25_000_000
    /// The maximum number of requests of each kind in progress. Further ones are answered with `busy`.
    package var requestLimit = 16_384
    /// The maximum number of other nodes' requests in progress. Further ones are answered with `busy`.
    package var replicaLimit = 65_536
    /// Whether a copy in this node's store counts as durable; `false` if the store does not sync.
    package var isDurable = true
    /// The time after which a client should retry a request that was answered with `busy`, in milliseconds.
    package var retryAfterMilliseconds = 100

    /// Creates a configuration with the default values.
    package init() {}
}
