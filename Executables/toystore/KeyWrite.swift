import Causality
import ClusterClient
import CommandSupport
import Coordinator
import StateMachines

/// The write of a put or a delete. With a condition, it is atomic.
struct KeyWrite {
    private let key: Key
    private let conditions: ConditionOptions
    private let options: RequestOptions
    private let seen: WriteContext
    private let precondition: Precondition

    init(of key: Key, _ conditions: ConditionOptions, _ write: WriteOptions) throws(CommandFailure) {
        self.key = key
        self.conditions = conditions
        options = write.options
        seen = try write.seeing(key.bytes)
        precondition = try conditions.precondition(seeing: seen)
    }

    /// Stores a value, or deletes the key if it is `nil`.
    func perform(
        _ value: ByteBuffer?, contentType: String = "", timeToLive: Duration? = nil, in cluster: ConnectionOptions,
        on console: Console
    ) async throws(CommandFailure) -> WriteReport {
        let purpose = "\(value == nil ? "delete" : "write") \(key.quoted)"
        do throws(CommandFailure) {
            return try await cluster.withClient(
                on: console, to: purpose, writes: true, acceptsLocalDefaults: true,
                verdict: { conditions.atomic || precondition != .none ? $0.atomicVerdict : $0.verdict }
            ) { (client) async throws(ClientFailure) in
                let put: PutRequest = PutRequest(
                    key: key.bytes, content: value.map { .value($0, contentType: contentType) } ?? .tombstone,
                    seeing: seen, precondition: precondition, expiry: try Expiry(timeToLive: timeToLive),
                    options: options)
                guard try await isAtomic(put, with: client) else {
                    return WriteReport(key: key, context: try await client.perform(put).context.text, atomic: nil)
                }
                let written: WriteResult = try await client.performAtomically(put)
                return WriteReport(key: key, context: written.context.text, atomic: true)
            }
        } catch {
            throw conditions.explaining(error, of: key)
        }
    }

    private func isAtomic(_ put: PutRequest, with client: ToystoreClient) async throws(ClientFailure) -> Bool {
        guard conditions.atomic || precondition != .none else { return false }
        // The number of owners matters only for other quorums than a majority.
        var owners: Int = 1
        if options.writeQuorums.contains(where: { $0.size != .quorum }) {
            owners = try await client.locate(key.bytes).owners.count
        }
        do {
            return try put.isAtomic(wanted: true, owners: owners)
        } catch {
            guard case .quorum(_, let majority, let owners) = error else {
                throw .invalid("an atomic write replaces all values, so add --if-unchanged or leave out --context")
            }
            throw .invalid("an atomic write waits for \(majority) of \(owners) owners, so leave out --w, --pw and --dw")
        }
    }
}

/// The JSON output of a write: its key, and the context that the writer has now.
struct WriteReport: Encodable {
    let key: String?
    /// Instead of `key`, if the key is not text.
    let keyBase64: String?
    let context: String
    /// Whether the write was atomic; `nil` if it had neither a condition nor --atomic.
    let atomic: Bool?

    init(key: Key, context: String, atomic: Bool?) {
        self.key = key.text
        keyBase64 = key.base64
        self.context = context
        self.atomic = atomic
    }
}
