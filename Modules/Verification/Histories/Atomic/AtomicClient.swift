import Causality
import Coordinator
import StateMachines

/// A client of an ``AtomicWorkload``: what it knows, and how it draws its next call.
struct AtomicClient {
    /// Each turn has a generator of its own, so that one can be left out without changing the others.
    var generator: SeededGenerator
    var turns = 0
    /// The last strict read of each key that is swapped. Only looked up, never iterated.
    private var reads: [Int: (context: CausalContext, value: ByteBuffer?)] = [:]
    /// The token that it has last seen in each lock. Only looked up, never iterated.
    private var holders: [Int: ByteBuffer] = [:]

    init(seed: UInt64) {
        generator = SeededGenerator(seed: seed)
    }

    /// Draws a call.
    ///
    /// - Parameter token: A value that no other call writes.
    mutating func draw(
        for key: Int, _ model: AtomicKey.Model, token: ByteBuffer, at now: Int64
    ) -> AtomicCall {
        func call(
            _ change: AtomicOperation.Change, if condition: AtomicOperation.Condition = .always, old: Bool = false
        )
            -> AtomicCall
        {
            AtomicCall(
                kind: .atomic(AtomicOperation(change, if: condition, returning: old ? .oldValue : .result)), began: now)
        }
        let life = Expiry.after(milliseconds: UInt64(generator.logUniform(20...3_000)))
        let asksForOld = !generator.chance(1, in: 4)
        switch (model, generator.below(20)) {
        case (_, 0..<4): return AtomicCall(kind: .strictRead(.quorum), began: now)
        case (_, 4): return call(.none, old: true)
        case (_, 5): return AtomicCall(kind: .sloppyRead, began: now)

        case (.counter, 6), (.log, 6..<9), (.mixed, 6..<8): return call(.delete, old: true)
        case (.counter, _): return call(.increment(1))
        case (.mixed, 8): return AtomicCall(kind: .plainWrite(nil), began: now)
        case (.mixed, 9..<12): return AtomicCall(kind: .plainWrite(token), began: now)
        case (.log, _), (.mixed, _): return call(.append(token))

        case (.lock, 6..<10):
            guard let holder = holders[key] else { fallthrough }
            return call(.expire(life), if: .equals(holder), old: asksForOld)
        case (.lock, 10..<13):
            guard let holder = holders[key] else { fallthrough }
            return call(.delete, if: .equals(holder), old: asksForOld)
        case (.lock, _):
            return call(.set(token, contentType: "", life), if: .absent, old: asksForOld)

        case (.swap, let number):
            guard let read = reads.removeValue(forKey: key) else {
                return AtomicCall(kind: .strictRead(.quorum), began: now)
            }
            var swap = call(
                number < 9 ? .delete : .set(token, contentType: "", .never), if: .unchanged(since: read.context))
            swap.basis = read.value
            return swap
        }
    }

    /// Sometimes turns a call into the form with which an interface sends it, which promises less without a vote.
    mutating func weaken(_ call: AtomicCall) -> AtomicCall {
        guard generator.chance(1, in: 4) else { return call }
        let kind: AtomicCall.Kind
        switch call.kind {
        case .strictRead:
            kind = .registerRead(generator.chance(1, in: 4) ? .one : .quorum)
        case .atomic(let operation) where operation.change == .delete && operation.condition == .always:
            kind = .atomic(AtomicOperation(.delete, returning: operation.returned, needsVote: true))
        default:
            return call
        }
        return AtomicCall(kind: kind, basis: call.basis, began: call.began)
    }

    /// Remembers what later calls need of a response.
    mutating func learn(from call: AtomicCall, of key: Int, _ model: AtomicKey.Model) {
        switch (model, call.response, call.operation.change) {
        case (.swap, .found(let object), .none) where call.kind != .sloppyRead:
            reads[key] = (object.context, call.returned)
        case (.swap, .absent, .none) where call.kind != .sloppyRead:
            reads[key] = (CausalContext(), nil)
        case (.lock, _, .set(let token, _, _)) where call.response?.dot != nil: holders[key] = token
        case (.lock, .found, _), (.lock, .absent, _), (.lock, .returned(_, _, nil), _): holders[key] = call.returned
        default: break
        }
    }
}
