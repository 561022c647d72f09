import Ring
import StateMachines

/// A state of the model: three production nodes that all own one partition, one key, and two clients.
///
/// Time stands still except for ``Transition/fallbackTimeout``. Gossip, membership and handoff are left out: what
/// remains is the handling of requests, with few enough transitions to try all of them.
///
/// A state holds the indexes of its parts in a ``StateTable``, so it takes 16 bytes.
struct ModelState: Hashable, Sendable {
    static let nodeCount = 3
    static let key = ByteBuffer(string: "k")
    static let ring: RingConfiguration = {
        guard let ring = RingConfiguration(partitions: 1, replicas: nodeCount) else {
            preconditionFailure("a ring of one partition")
        }
        return ring
    }()

    /// The limits of different host states and environments: 24 and 16 bits.
    static let hostLimit = 1 << 24
    static let environmentLimit = 1 << 16

    /// The indexes of the ``HostState``s.
    var hosts: SIMD3<UInt32>
    /// The index of the ``NetworkState``.
    var network: UInt32
    /// The index of the ``Environment``.
    var environment: UInt32
    /// The deliveries and faults that may still happen.
    var budget: Budget
}
