import ClusterMessages
import Coordinator
import StateMachines

/// The operations that a node offers to its APIs: HTTP, the Redis protocol, and programs that embed it.
///
/// Each method calls its completion handler exactly once, on any thread, no later than the request's deadline. It may
/// do so before it returns.
package protocol NodeService: AnyObject, KeyService {
    /// Gets a page of the cluster's keys (<doc:ListingKeys>).
    func list(_ request: ListRequest, completion: @escaping @Sendable (ListResponse) -> Void)

    /// Gets the members, what they store, and the transfers between them.
    func clusterStatus(completion: @escaping @Sendable (ClusterStatus) -> Void)

    /// Gets the status as far as this node knows it, without waiting for any other: only its own member has answered.
    func knownStatus(completion: @escaping @Sendable (ClusterStatus) -> Void)

    /// Gets the owners of each partition.
    func ringStatus(completion: @escaping @Sendable (RingStatus) -> Void)

    /// Gets the owners and fallbacks of a key.
    func locate(_ key: ByteBuffer, completion: @escaping @Sendable (KeyLocation) -> Void)

    /// Gets what each member has of a key.
    func explain(_ key: ByteBuffer, completion: @escaping @Sendable (KeyExplanation) -> Void)

    /// Plans changes to the membership. Nothing changes.
    func plan(_ request: PlanRequest, completion: @escaping @Sendable (MembershipAnswer) -> Void)

    /// Applies planned changes to the membership.
    func commit(_ request: CommitRequest, completion: @escaping @Sendable (MembershipAnswer) -> Void)

    /// Gets how much the copies differ, after the request's action.
    func repair(_ request: RepairRequest, completion: @escaping @Sendable (RepairStatus) -> Void)

    /// Gets a page of this node's quarantine, and carries out the request's action on its keys.
    func quarantine(_ request: QuarantineRequest, completion: @escaping @Sendable (QuarantinePage) -> Void)

    /// Gets whether the node is ready.
    func readiness(completion: @escaping @Sendable (Readiness) -> Void)

    /// The maximum size of a value, in bytes.
    var valueByteLimit: Int { get }
}

extension NodeService {
    /// Gets the whole status, for a service that has no quicker way.
    package func knownStatus(completion: @escaping @Sendable (ClusterStatus) -> Void) {
        clusterStatus(completion: completion)
    }
}

/// Whether a node is ready for requests.
package enum Readiness: Hashable, Sendable {
    /// The node holds all partitions that it owns, and serves requests. `hasQuorum` tells whether it can reach a
    /// majority of the replicas of every partition. `writeFailure` is the reason why it rejects new values, or `nil` if
    /// it accepts them: a node whose disk is full still serves reads and deletes.
    case ready(hasQuorum: Bool, writeFailure: String? = nil)
    /// The node is not ready, for the given reason.
    case notReady(String)
}
