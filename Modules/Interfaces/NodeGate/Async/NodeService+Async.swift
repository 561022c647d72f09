import ClusterMessages
import Coordinator
import NodeControl
import StateMachines

extension NodeService {
    /// Serves a client's request, and returns the response. The node does not have to be a replica of the key.
    package func perform(
        _ request: KeyRequest, via interface: RequestInterface = .embedded
    ) async throws(CallCancelled) -> KeyResponse {
        try await withCallback { perform(request, via: interface, completion: $0) }
    }

    /// Returns a page of the cluster's keys, or the reason why it would be incomplete.
    package func list(_ request: ListRequest) async throws(CallCancelled) -> ListResponse {
        try await withCallback { list(request, completion: $0) }
    }

    /// Returns the members, what they store, and the transfers between them.
    package func clusterStatus() async throws(CallCancelled) -> ClusterStatus {
        try await withCallback { clusterStatus(completion: $0) }
    }

    /// Returns the owners of each partition.
    package func ringStatus() async throws(CallCancelled) -> RingStatus {
        try await withCallback { ringStatus(completion: $0) }
    }

    /// Returns the owners and fallbacks of a key.
    package func locate(_ key: ByteBuffer) async throws(CallCancelled) -> KeyLocation {
        try await withCallback { locate(key, completion: $0) }
    }

    /// Returns what each member has of a key.
    package func explain(_ key: ByteBuffer) async throws(CallCancelled) -> KeyExplanation {
        try await withCallback { explain(key, completion: $0) }
    }

    /// Returns what changes to the membership would do.
    package func plan(_ request: PlanRequest) async throws(CallCancelled) -> MembershipAnswer {
        try await withCallback { plan(request, completion: $0) }
    }

    /// Applies planned changes to the membership. If the task is cancelled meanwhile, they may still take effect.
    package func commit(_ request: CommitRequest) async throws(CallCancelled) -> MembershipAnswer {
        try await withCallback { commit(request, completion: $0) }
    }

    /// Returns how much the copies differ, after the request's action.
    package func repair(_ request: RepairRequest) async throws(CallCancelled) -> RepairStatus {
        try await withCallback { repair(request, completion: $0) }
    }

    /// Returns a page of this node's quarantine, after the request's action on its keys.
    package func quarantine(_ request: QuarantineRequest) async throws(CallCancelled) -> QuarantinePage {
        try await withCallback { quarantine(request, completion: $0) }
    }

    /// Returns whether the node is ready.
    package func readiness() async throws(CallCancelled) -> Readiness {
        try await withCallback { readiness(completion: $0) }
    }
}
