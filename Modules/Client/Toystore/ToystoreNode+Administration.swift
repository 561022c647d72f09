import ClusterClient
import ClusterMessages
import NodeGate
import StateMachines

/// The same methods as those of `ToystoreClient`.
extension ToystoreNode {
    /// Returns the owners of every partition.
    public func ring() async throws(ClientFailure) -> RingStatus {
        try await answer(to: .ringStatus())
    }

    /// Returns the owners and fallbacks of a key of 1 to 4096 bytes.
    public func locate(_ key: ByteBuffer) async throws(ClientFailure) -> KeyLocation {
        try key.checkAsKey()
        return try await answer(to: .locate(key))
    }

    /// Returns the owners and fallbacks of the key whose bytes are `key` in UTF-8.
    public func locate(_ key: String) async throws(ClientFailure) -> KeyLocation {
        try await locate(ByteBuffer(string: key))
    }

    /// Returns what changes to the membership would do; nothing changes. If the answer has no plan, it says why.
    public func plan(_ changes: [RequestedChange]) async throws(ClientFailure) -> MembershipAnswer {
        try await answer(to: .plan(PlanRequest(changes: changes)))
    }

    /// Applies planned changes to the membership, and accepts the plan's risks with these names. The outcome of the
    /// answer tells whether they were applied.
    public func commit(
        _ plan: ChangePlan, accepting risks: [String] = []
    ) async throws(ClientFailure) -> MembershipAnswer {
        try await answer(to: .commit(CommitRequest(plan: plan.plan, force: risks)))
    }
}
