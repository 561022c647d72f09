import ClusterMessages
import StateMachines

#if canImport(FoundationEssentials)
import FoundationEssentials
#else
import Foundation
#endif

extension ToystoreClient {
    /// Returns the members, the partitions that they hold and the transfers in progress, as one node sees them.
    public func status(timeout: Duration? = nil) async throws(ClientFailure) -> ClusterStatus {
        try await query(.cluster, timeout: timeout).decodeJSON()
    }

    /// Returns the owners of every partition.
    public func ring(timeout: Duration? = nil) async throws(ClientFailure) -> RingStatus {
        try await query(.ring, timeout: timeout).decodeJSON()
    }

    /// Returns the owners and fallbacks of a key of 1 to 4096 bytes.
    public func locate(_ key: ByteBuffer, timeout: Duration? = nil) async throws(ClientFailure) -> KeyLocation {
        try key.checkAsKey()
        return try await query(.locate(key: key), timeout: timeout).decodeJSON()
    }

    /// Returns the owners and fallbacks of the key whose bytes are `key` in UTF-8.
    public func locate(_ key: String, timeout: Duration? = nil) async throws(ClientFailure) -> KeyLocation {
        try await locate(ByteBuffer(string: key), timeout: timeout)
    }

    /// Returns what changes to the membership would do; nothing changes. If the answer has no plan, it says why.
    public func plan(
        _ changes: [RequestedChange], timeout: Duration? = nil
    ) async throws(ClientFailure) -> MembershipAnswer {
        try await query(.plan(ByteBuffer(json: PlanRequest(changes: changes))), timeout: timeout).decodeJSON()
    }

    /// Applies planned changes to the membership. The outcome of the answer tells whether they were applied.
    ///
    /// - Parameters:
    ///   - plan: The plan that ``plan(_:timeout:)-([RequestedChange],_)`` has returned.
    ///   - risks: The names of the plan's risks that are accepted.
    ///   - timeout: The time limit; `nil` for the configured one.
    public func commit(
        _ plan: ChangePlan, accepting risks: [String] = [], timeout: Duration? = nil
    ) async throws(ClientFailure) -> MembershipAnswer {
        let request = try ByteBuffer(json: CommitRequest(plan: plan.plan, force: risks))
        return try await query(.commit(request), repetition: .never, timeout: timeout).decodeJSON()
    }
}

extension Answer {
    fileprivate func decodeJSON<Value: Decodable>() throws(ClientFailure) -> Value {
        do {
            return try JSONDecoder().decode(Value.self, from: Data(payload.readableBytesView))
        } catch {
            throw malformed(.invalid("the JSON of \(Value.self)"))
        }
    }
}
