import Causality
import ClusterClient
import CommandSupport
import Coordinator
import StateMachines

/// The write of a put or a delete. With a condition, it is atomic if it can be, and otherwise plain.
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
        let change: AtomicRequest.Change =
            value.map { .put($0, contentType: contentType, timeToLive: timeToLive) } ?? .delete
        let purpose = "\(value == nil ? "delete" : "write") \(key.quoted)"
        do throws(CommandFailure) {
            return try await cluster.withClient(
                on: console, to: purpose, writes: true, acceptsLocalDefaults: true,
                verdict: { conditions.atomic ? $0.atomicVerdict : $0.verdict }
            ) { (client) async throws(ClientFailure) in
                let put: PutRequest = PutRequest(
                    key: key.bytes, content: value.map { .value($0, contentType: contentType) } ?? .tombstone,
                    seeing: seen, precondition: precondition, expiry: try Expiry(timeToLive: timeToLive),
                    options: options)
                return try await perform(put, or: AtomicRequest(change, of: key.bytes, if: condition), with: client)
            }
        } catch {
            throw conditions.explaining(error, of: key)
        }
    }

    private func perform(
        _ put: PutRequest, or request: AtomicRequest, with client: ToystoreClient
    ) async throws(ClientFailure) -> WriteReport {
        var plain: PutRequest = put
        if conditions.atomic || precondition != .none {
            var write: AtomicOrPlain = try await choose(put, or: request.command().operation, with: client)
            var step: AtomicOrPlain.Step = .send(write.first)
            while case .send(.atomic(let command)) = step {
                step = write.receive(try await client.perform(command, isDelete: put.content == .tombstone)) { 0 }
            }
            if case .done(let response) = step, let dot = response.dot {
                let written: WriteResult = WriteResult(dot, of: key.bytes, seeing: .everythingHere)
                return WriteReport(key: key, context: written.context.text, atomic: true)
            }
            if case .send(.put(let next)) = step { plain = next }
        }
        let written: WriteResult = try await client.perform(plain)
        return WriteReport(key: key, context: written.context.text, atomic: precondition == .none ? nil : false)
    }

    private func choose(
        _ put: PutRequest, or operation: AtomicOperation, with client: ToystoreClient
    ) async throws(ClientFailure) -> AtomicOrPlain {
        // The number of owners matters only for other quorums than a majority. The node applies its own default.
        var terms: WriteTerms = WriteTerms(owners: 1, write: .quorum, timeout: 0)
        if options.writeQuorums.contains(where: { $0.size != .quorum }) {
            terms.owners = try await client.locate(key.bytes).owners.count
        }
        do {
            return try AtomicOrPlain(put, as: operation, isAtomic: conditions.atomic ? true : nil, under: terms)
        } catch {
            guard case .quorum(_, let majority, let owners) = error else {
                throw .invalid("an atomic write replaces all values, so add --if-unchanged or leave out --context")
            }
            throw .invalid("an atomic write waits for \(majority) of \(owners) owners, so leave out --w, --pw and --dw")
        }
    }

    private var condition: AtomicCondition {
        switch precondition {
        case .none: .always
        case .absent: .absent
        case .present: .present
        case .unchanged(let context): .unchanged(since: ContextToken(context, key: key.bytes))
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
