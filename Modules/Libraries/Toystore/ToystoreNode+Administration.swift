public import ClusterClient
import NodeCore
import NodeRuntime
import StateMachines

/// The same methods as those of `ToystoreClient`.
extension ToystoreNode {
    /// Returns the owners of every partition.
    public func ring() async throws(ClientFailure) -> RingStatus {
        try await ask { server, answer in server.service.ringStatus(completion: answer) }
    }

    /// Returns the owners and fallbacks of a key of 1 to 4096 bytes.
    public func locate(_ key: ByteBuffer) async throws(ClientFailure) -> KeyLocation {
        try key.checkAsKey()
        return try await ask { server, answer in server.service.locate(key, completion: answer) }
    }

    /// Returns the owners and fallbacks of the key whose bytes are `key` in UTF-8.
    public func locate(_ key: String) async throws(ClientFailure) -> KeyLocation {
        try await locate(ByteBuffer(string: key))
    }

    /// Returns what changes to the membership would do; nothing changes. If the answer has no plan, it says why.
    public func plan(_ changes: [RequestedChange]) async throws(ClientFailure) -> MembershipAnswer {
        try await ask { server, answer in server.service.plan(PlanRequest(changes: changes), completion: answer) }
    }

    /// Applies planned changes to the membership, and accepts the plan's risks with these names. The outcome of the
    /// answer tells whether they were applied.
    public func commit(
        _ plan: ChangePlan, accepting risks: [String] = []
    ) async throws(ClientFailure) -> MembershipAnswer {
        let request = CommitRequest(plan: plan.plan, force: risks)
        return try await ask { server, answer in server.service.commit(request, completion: answer) }
    }
}
