import Causality
import Coordinator
import Histories
import StateMachines

/// Clients run ``AtomicOrPlain``, as the interfaces do, while too few owners vote for an atomic operation.
struct FallbackScript {
    let key: ScriptedKey
    private var cluster: ScriptedCluster { key.cluster }

    /// No promise of B or C arrives. Keys without an atomic write get plain ones, and the others do not.
    func run() throws(Violation) {
        let counter: ScriptedKey = ScriptedKey("counter", in: cluster)
        _ = try counter.sum(of: counter.begin(.increment(1), at: counter.owners[0]))
        cluster.run(for: 1000)
        for host in key.owners { _ = cluster.holds.add([.prepare, .accept], from: host) }

        let create: PutRequest = PutRequest(key: key.key, content: ScriptedKey.value, precondition: .absent)
        let creation: AtomicOperation = AtomicOperation(.set(Self.bytes, contentType: "", .never), if: .absent)
        let terms: WriteTerms = WriteTerms(owners: 3, write: .quorum, timeout: 0)
        let write: AtomicOrPlain? = try? AtomicOrPlain(create, as: creation, isAtomic: nil, under: terms)
        guard let write, perform(write)?.dot != nil, perform(write) == .failed(.preconditionFailed) else {
            throw Violation(.goodput, "a conditional write without a majority ignores its condition, or fails")
        }
        let replacement: AtomicOperation.Change = .set(Self.bytes, contentType: "", nil)
        guard perform(derived(replacement, of: key))?.dot != nil else {
            throw Violation(.goodput, "a write without a majority fails, although its key has no atomic write")
        }
        var isPlain: Bool = false
        let refusal: KeyResponse? = perform(derived(replacement, of: counter)) { isPlain = true }
        guard case .failed = refusal, !isPlain else {
            throw Violation(.atomicsAreLinearizable, "a plain write is sent for a key with an atomic one")
        }

        // A delete comes between the read and the write that repeats the value with another expiry.
        let expiry: AtomicOrPlain = derived(.expire(.after(milliseconds: 600_000)), of: key)
        let response: KeyResponse? = perform(expiry) { _ = ask(.put(PutRequest(key: key.key, content: .tombstone))) }
        guard response == .failed(.preconditionFailed), key.read(.all, at: key.owners[0]) == false else {
            throw Violation(.nothingInvented, "a change of the expiry has brought a deleted value back")
        }
    }

    private static let bytes: ByteBuffer = ByteBuffer(string: "value")

    private func derived(_ change: AtomicOperation.Change, of key: ScriptedKey) -> AtomicOrPlain {
        AtomicOrPlain(AtomicCommand(AtomicOperation(change, givesWay: .withoutMajority), on: key.key))
    }

    /// Sends the requests of a write, and returns its response. Calls `interfere` before each plain one.
    private func perform(_ write: AtomicOrPlain, interfere: () -> Void = {}) -> KeyResponse? {
        var (write, request): (AtomicOrPlain, KeyRequest) = (write, write.first)
        while true {
            if !write.isAtomic { interfere() }
            guard let response = ask(request) else { return nil }
            switch write.receive(response, now: { cluster.world.wall(of: key.owners[0]) }) {
            case .send(let next): request = next
            case .done(let response): return response
            }
        }
    }

    private func ask(_ request: KeyRequest) -> KeyResponse? {
        let response: KeyResponse? = cluster.ask(request, of: key.owners[0].index).map { KeyResponse($0) }
        guard case .atomic(let command) = request else { return response }
        return response?.answering(command.operation)
    }
}
