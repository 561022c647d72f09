import Coordinator
import Hashing

/// What the clients of a ``Workload`` do.
package struct WorkloadOptions: Sendable {
    /// The number of clients.
    package var clients = 8
    /// How many keys there are of each of the ``models``.
    package var keysOfEachKind = 6
    /// How clients use the keys that all of them read: as registers, sets and registers with one writer, unless the
    /// cluster does not support one of these.
    package var models = KeyModel.visited
    /// How many further keys are written, and read only in the end.
    package var unreadKeys = 96
    /// The number of session clients: see ``Workload/sessionClients``.
    package var sessionClients = 0
    /// How many keys the session clients have. The first, third and so on are read and written strictly.
    package var sessionKeys = 0
    /// How many keys the sweeping client has (``Workload/Sweep``); without any, there is no such client.
    package var sweptKeys = 0
    /// The racers, of which there are none by default.
    package var races: RaceOptions = RaceOptions()
    /// The longest pause of a client after a response, in nanoseconds. The shortest is a millisecond. Each order of
    /// magnitude is equally likely, so requests come in bursts.
    package var pause: Int64 = 1_600_000_000
    /// The deadline of a request, in nanoseconds.
    package var timeout: Int64 = 2_000_000_000
    /// R of most requests.
    package var read = QuorumSize.quorum
    /// W of most requests.
    package var write = QuorumSize.quorum
    /// R of strict requests.
    package var strictRead = QuorumSize.quorum
    /// W of strict requests.
    package var strictWrite = QuorumSize.quorum
    /// Whether fallbacks count for strict requests after all, to show what that breaks.
    package var strictCountsFallbacks = false
    /// Whether fallbacks count for the other requests.
    package var sloppy = true
    /// The size of a value in bytes, without its text.
    package var valueBytes = 64
    /// The size of a large value.
    package var largeValueBytes = 20_000
    /// One value in this many is large; 0 for none.
    package var largeValueRarity: UInt64 = 0
    /// The hash function of the cluster.
    package var hash = KeyHash.murmur3
    /// Whether some writes have preconditions, PW or DW, or return the object, and some reads have PR.
    package var hasConditions = false
    /// Whether DW can be met: the nodes sync their writes.
    package var isDurable = true
    /// Whether a write cannot take effect after its response, not even if that said that the outcome is unknown.
    package var endsLateWrites = false

    /// One value in this many of a register expires, after a second to two minutes; 0 for none.
    package var expiryRarity: UInt64 = 0
    /// Whether half of the other values of registers expire within ten seconds.
    package var hasShortLives = false
    /// Whether half of the requests for unread keys delete a key or read a deleted one, so that tombstones stay for
    /// long enough to be reaped.
    package var hasLastingDeletes = false
    /// How uneven the use of keys is: the lowest of this many draws is taken. 1 if all keys are used alike.
    package var hotness = 1

    /// The defaults.
    package init() {}
}
