import ClusterMessages
import RPCFraming
import StateMachines

/// Queries whose answers are the node's JSON, unchanged.
extension ToystoreClient {
    /// Returns the members, the partitions that they hold and the transfers in progress, as one node sees them: the
    /// JSON of `/v1/cluster` in the HTTP API.
    public func statusJSON(timeout: Duration? = nil) async throws(ClientFailure) -> ByteBuffer {
        try await query(.cluster, timeout: timeout).payload
    }

    /// Returns the owners of every partition: the JSON of `/v1/ring` in the HTTP API.
    public func ringJSON(timeout: Duration? = nil) async throws(ClientFailure) -> ByteBuffer {
        try await query(.ring, timeout: timeout).payload
    }

    /// Returns where a key of 1 to 4096 bytes is stored: the JSON of `/v1/locate` in the HTTP API.
    public func locationJSON(of key: ByteBuffer, timeout: Duration? = nil) async throws(ClientFailure) -> ByteBuffer {
        try key.checkAsKey()
        return try await query(.locate(key: key), timeout: timeout).payload
    }

    /// Returns what each member has of a key of 1 to 4096 bytes: the JSON of `/v1/explain` in the HTTP API.
    public func explain(_ key: ByteBuffer, timeout: Duration? = nil) async throws(ClientFailure) -> ByteBuffer {
        try key.checkAsKey()
        return try await query(.explain(key: key), timeout: timeout).payload
    }

    /// Returns the same for the key with a token, such as one that ``repair(_:timeout:)`` names.
    public func explain(token: UInt64, timeout: Duration? = nil) async throws(ClientFailure) -> ByteBuffer {
        try await query(.explainToken(token), timeout: timeout).payload
    }

    /// Returns what changes to the membership would do. The request is the JSON of `POST /v1/cluster/plan` in the HTTP
    /// API, and the result has `outcome`, `detail` and `plan`.
    public func plan(_ changes: ByteBuffer, timeout: Duration? = nil) async throws(ClientFailure) -> ByteBuffer {
        try await query(.plan(changes), timeout: timeout).payload
    }

    /// Applies planned changes to the membership. The request is the JSON of `POST /v1/cluster/commit` in the HTTP API,
    /// and the result has `outcome`, `detail` and `plan`.
    public func commit(_ plan: ByteBuffer, timeout: Duration? = nil) async throws(ClientFailure) -> ByteBuffer {
        try await query(.commit(plan), repetition: .never, timeout: timeout).payload
    }

    /// Returns how much the copies differ: the JSON of `/v1/repair` in the HTTP API. The request is a JSON object with
    /// that route's parameters, such as `{"action":"compare","local":false}`. The action is optional.
    public func repair(_ request: ByteBuffer, timeout: Duration? = nil) async throws(ClientFailure) -> ByteBuffer {
        try await query(.repair(request), of: .givenNodes, timeout: timeout).payload
    }

    /// Returns a page of the quarantine of the node that is asked: the JSON of `/v1/quarantine` in the HTTP API. The
    /// request is a JSON object such as `{"action":"restore","key":[107],"from":0}`, of which only `from` is required.
    public func quarantine(_ request: ByteBuffer, timeout: Duration? = nil) async throws(ClientFailure) -> ByteBuffer {
        try await query(.quarantine(request), of: .givenNodes, repetition: .never, timeout: timeout).payload
    }

    /// Stops the process of the node that is asked, if it has left the cluster and the others have all of its data. The
    /// result is JSON with `outcome` and `detail`. Only for a client of a single node.
    public func stopFormerMember(timeout: Duration? = nil) async throws(ClientFailure) -> ByteBuffer {
        try await query(.stop, of: .givenNodes, timeout: timeout).payload
    }

    func query(
        _ request: ClusterRequest, of target: Router.Target = .anyNode, repetition: Repetition = .harmless,
        timeout: Duration?
    ) async throws(ClientFailure) -> Answer {
        try await ask(
            Question(kind: .query, target: target, repetition: repetition, deadline: deadline(after: timeout)) {
                request.encode(into: &$1)
            })
    }
}
