import Causality
import ClusterClient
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
                on: console, to: purpose, writes: true, verdict: { conditions.atomic ? $0.atomicVerdict : $0.verdict }
            ) { (client) async throws(ClientFailure) in
                if let written = try await attempt(change, with: client) {
                    return WriteReport(key: key, context: written.context.text, atomic: true)
                }
                let written = try await client.perform(
                    PutRequest(
                        key: key.bytes, content: value.map { .value($0, contentType: contentType) } ?? .tombstone,
                        seeing: seen, precondition: precondition, expiry: Expiry(timeToLive: timeToLive),
                        options: options))
                return WriteReport(key: key, context: written.context.text, atomic: precondition == .none ? nil : false)
            }
        } catch {
            throw conditions.explaining(error, of: key)
        }
    }

    /// Makes the change atomically. Returns `nil` if nothing was written, and a plain write is to follow.
    private func attempt(
        _ change: AtomicRequest.Change, with client: ToystoreClient
    ) async throws(ClientFailure) -> WriteResult? {
        guard conditions.atomic || precondition != .none else { return nil }
        if let obstacle = try await obstacle(with: client) {
            guard conditions.atomic else { return nil }
            throw .invalid(obstacle)
        }
        let condition: AtomicCondition =
            switch precondition {
            case .none: .always
            case .absent: .absent
            case .present: .present
            case .unchanged(let context): .unchanged(since: ContextToken(context, key: key.bytes))
            }
        let request = AtomicRequest(change, of: key.bytes, if: condition)
        return try await client.perform(request, givesWay: conditions.atomic ? .never : .withoutMajority)?.written
    }

    /// Returns what the options ask for that an atomic write does not do.
    private func obstacle(with client: ToystoreClient) async throws(ClientFailure) -> String? {
        if seen != .everythingHere, precondition == .none || precondition == .present {
            return "an atomic write replaces all values, so add --if-unchanged or leave out --context"
        }
        let sizes = [options.write, options.primaryWrite, options.durableWrite].compactMap { $0 }
        guard sizes.contains(where: { $0 != .quorum }) else { return nil }
        let owners = try await client.locate(key.bytes).owners.count
        let majority = QuorumSize.quorum.resolved(owners: owners)
        // A smaller quorum is met too, but without --atomic it asks for a write that needs fewer owners.
        let accepted = (conditions.atomic ? 1 : majority)...majority
        return sizes.allSatisfy { accepted.contains($0.resolved(owners: owners)) }
            ? nil : "an atomic write waits for \(majority) of \(owners) owners, so leave out --w, --pw and --dw"
    }
}
