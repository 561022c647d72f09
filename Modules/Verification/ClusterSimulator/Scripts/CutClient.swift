import Causality
import Coordinator
import Histories
import StateMachines

/// The requests of a ``CutDrill`` for one key, in the forms in which the interfaces send them by default.
final class CutClient {
    /// How the key is used.
    private enum Use: CaseIterable {
        /// Redis clients send any commands. It begins without a value, with a plain one, or with an atomic one.
        case newSession, session, counter
        /// HTTP clients put it with `If-None-Match: *`.
        case name
        /// HTTP clients put it with `If-Match` and the same tag.
        case document
        /// HTTP clients delete it without a context, and nobody else writes it.
        case deleted
    }

    private struct Pending {
        let kind: AtomicCall.Kind
        let node: Int
        let began: Int64
        var request: Int
        var deletion: CountedDelete?
    }

    private let use: Use
    private let key: ScriptedKey
    private var history: CutKey
    private var generator: SeededGenerator
    private var pending: Pending?
    /// The responses that have arrived, with their nodes.
    private var responses: [(node: Int, response: KeyResponse?)] = []

    private var cluster: ScriptedCluster { key.cluster }
    /// A value that no other call writes. All have the same length.
    private var token: ByteBuffer { ByteBuffer(string: "#\(history.calls.count)") }

    init(_ number: Int, in cluster: ScriptedCluster, seed: UInt64) {
        use = Use.allCases[number % Use.allCases.count]
        history = CutKey(name: "\(use)-\(number)")
        key = ScriptedKey(history.name, in: cluster)
        generator = SeededGenerator(seed: seed)
    }

    // MARK: - Requests

    /// Sends the write before the cut, if the key has one.
    func prepare() -> CutClient? {
        switch use {
        case .newSession, .name: nil
        case .counter: send(AtomicOperation(.append(token)))
        case .session, .document, .deleted: put(token)
        }
    }

    /// Sends a command of the cut, or sometimes none.
    func draw() -> CutClient? {
        guard generator.chance(use == .deleted ? 1 : 2, in: 3) else { return nil }
        switch (use, generator.below(7)) {
        case (.name, _): return put(token, if: .absent)
        case (.document, _):
            guard case .written(let dot, _) = responses.first?.response else { return nil }
            return put(token, if: .unchanged(since: CausalContext([dot])))
        case (.deleted, _): return put(nil)
        case (_, 0), (_, 1): return put(token)
        case (_, 2):
            let deletion: CountedDelete = CountedDelete(of: key.key)
            defer { pending?.deletion = deletion }
            return send(deletion.first, as: .plainWrite(nil))
        case (_, 3): return send(AtomicOperation(.expire(.after(milliseconds: 3_600_000))))
        case (_, 4): return send(AtomicOperation(.delete, returning: .oldValue))
        case (_, 5): return send(AtomicOperation(.set(token, contentType: "", .never), if: .absent))
        default: return send(AtomicOperation(.append(token)))
        }
    }

    /// Sends a Redis `GET`.
    func read() -> CutClient {
        var get: GetRequest = GetRequest(key: key.key)
        get.isStrictForRegisters = true
        return send(.get(get), as: .registerRead(.quorum))
    }

    private func put(_ value: ByteBuffer?, if precondition: Precondition = .none) -> CutClient {
        var put: PutRequest = PutRequest(
            key: key.key, content: value.map { .value($0, contentType: "") } ?? .tombstone, precondition: precondition)
        if case .unchanged(let context) = precondition { put.seeing = .seen(context) }
        guard let value, (try? put.isAtomic(wanted: nil, owners: key.owners.count)) == true else {
            return send(.put(put), as: .plainWrite(value))
        }
        return send(AtomicOperation(.set(value, contentType: "", .never), if: .init(precondition), siblings: .all))
    }

    private func send(_ operation: AtomicOperation) -> CutClient {
        send(.atomic(AtomicCommand(operation, on: key.key)), as: .atomic(operation))
    }

    private func send(_ request: KeyRequest, as kind: AtomicCall.Kind) -> CutClient {
        let node: Int = Int(generator.below(UInt64(cluster.world.hosts.count)))
        pending = Pending(kind: kind, node: node, began: cluster.world.now, request: cluster.submit(request, to: node))
        return self
    }

    // MARK: - Responses

    /// Handles the response if it has arrived, and returns whether the call is over.
    func poll() -> Bool {
        guard let current = pending, let response = cluster.responses[current.request] else { return pending == nil }
        switch pending?.deletion?.receive(response, now: { 0 }) {
        case .send(let request):
            pending?.request = cluster.submit(request, to: current.node)
            return false
        case .done(.failed(.preconditionFailed)):
            // Like any sloppy read, it may have missed the value.
            pending = nil
        case .done, nil:
            finish(with: response)
        }
        return true
    }

    func finish(with response: KeyResponse?) {
        guard let pending = pending.take() else { return }
        var shown: KeyResponse? = response
        // The count of a `DEL` is not judged either.
        if let dot = response?.dot, pending.deletion != nil { shown = .written(dot: dot, object: nil) }
        history.record(pending.kind, at: pending.node, during: pending.began...cluster.world.now, response: shown)
        responses.append((pending.node, response))
    }

    /// Judges the calls, of which the last one is the read after the cut. `small` has the hosts of its smaller side.
    func check(during cut: Range<Int64>, of small: [Int]) -> Violation? {
        guard let read = history.calls.last, read.outcome == .done else {
            return history.violation(.goodput, "a key cannot be read after a cut")
        }
        /// The numbers of owners at the sides of the plain writes that were acknowledged in the cut.
        let ownersOfWrites: [Int] = history.calls.compactMap { call in
            guard case .plainWrite = call.kind, call.outcome == .done, cut.contains(call.began) else { return nil }
            return key.owners.count { small.contains($0.index) == small.contains(call.node) }
        }
        switch use {
        case .name, .document:
            return history.checkConditions(during: cut)
        case .deleted:
            guard !ownersOfWrites.isEmpty, case .found(let object) = responses.last?.response, !object.values.isEmpty
            else { return nil }
            return history.violation(.plainWritesReplace, "a value outlasts a delete, although nobody else has written")
        case .counter where ownersOfWrites.contains(1):
            return history.violation(.atomicKeysNeedMajority, "one owner has acknowledged a plain write")
        case .newSession, .session, .counter:
            return history.checkOrder(during: cut)
        }
    }
}
