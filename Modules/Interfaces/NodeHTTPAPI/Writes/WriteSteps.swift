import Causality
import Coordinator
import NIOHTTP1
import NodeCore
import NodeGate
import StateMachines

/// Decides which requests a write sends to the node, if it has a condition, names `atomic` or is an increment.
///
/// | after | and | comes |
/// |---|---|---|
/// | the beginning | options that an atomic operation meets | the atomic operation |
/// | | other options | the plain write, or a 400 if the client insists |
/// | the atomic operation | it has given way | the plain write |
/// | | a delete that has written nothing | a strict read, to tell a missing value from a failed condition |
/// | any request | anything else | the answer |
struct WriteSteps {
    enum Step {
        case send(Request)
        case answer(WriteAnswer)
    }

    let write: KeyWrite
    /// `nil` if the service has no atomic operations.
    let terms: WriteTerms?

    private var put: PutRequest { write.put }
    private var insists: Bool { write.atomic == true || write.increment != nil }

    /// The first step.
    var first: Step {
        if let problem = flawOfIncrement ?? (insists ? obstacle : nil) {
            return .answer(WriteAnswer(content: .problem(problem.notApplied())))
        }
        guard insists || write.atomic == nil && obstacle == nil && wantsMajority else { return .send(.put(put)) }
        return .send(.put(PutRequest(key: put.key, atomic: operation, timeout: put.options.timeout)))
    }

    /// Returns the step that follows a response, `elapsed` nanoseconds after the first one.
    func step(after request: Request, _ response: Response, elapsed: Int64) -> Step {
        guard case .put(let sent) = request else { return afterRead(response) }
        guard sent.atomic != nil else {
            return .answer(WriteAnswer(content: .init(response, to: put), isAtomic: false))
        }
        let timeout = (put.options.timeout ?? terms?.timeout).map { max($0 - elapsed, 1_000_000) }
        switch response {
        case .written(_, let object):
            return answer(success(leaving: object ?? Object()))
        case .found, .absent:
            var plain = put
            plain.options.timeout = timeout
            return .send(.put(plain))
        case .failed(.preconditionFailed) where put.content == .tombstone && put.precondition != .present:
            guard put.precondition != .none else { return answer(.written(context: nil)) }
            let options = RequestOptions(read: .quorum, sloppy: false, timeout: timeout)
            return .send(.get(GetRequest(key: put.key, options: options)))
        case .failed(let failure):
            return answer(failure)
        }
    }

    // MARK: - The choice

    private var flawOfIncrement: Problem? {
        guard write.increment != nil else { return nil }
        if write.atomic == false { return .invalid("atomic", "an increment is always atomic") }
        return put.content.byteCount == 0 ? nil : .invalid("body", "must be empty: give the amount after ?increment=")
    }

    /// The quorums of a write that the request names.
    private var quorums: [(name: String, size: QuorumSize)] {
        [("w", put.options.write), ("pw", put.options.primaryWrite), ("dw", put.options.durableWrite)]
            .compactMap { name, size in size.map { (name, $0) } }
    }

    /// Why an atomic operation would give the client less than it asks for, if it would.
    private var obstacle: Problem? {
        guard let terms else { return .invalid("atomic", "the service behind this port has no atomic operations") }
        if let quorum = quorums.first(where: { $0.size.resolved(owners: terms.owners) > terms.majority }) {
            return .invalid(
                quorum.name,
                "an atomic write is acknowledged by a majority, here \(terms.majority) of \(terms.owners) owners: "
                    + "leave out this parameter")
        }
        // An atomic write replaces every value. These conditions hold only if there is none beyond the context.
        guard case .seen(let seen) = put.seeing, put.precondition != .absent,
            put.precondition != .unchanged(since: seen)
        else { return nil }
        return .invalid("context", "an atomic write replaces all values: leave out the context, or send it in If-Match")
    }

    /// Whether neither the request asks for less than a majority, nor the node's default for more.
    private var wantsMajority: Bool {
        guard let terms else { return false }
        return quorums.allSatisfy { $0.size.resolved(owners: terms.owners) == terms.majority }
            && (put.options.write ?? terms.write).resolved(owners: terms.owners) <= terms.majority
    }

    private var operation: AtomicOperation {
        let change: AtomicOperation.Change =
            switch (write.increment, put.content) {
            case (let amount?, _): .increment(amount, ifNew: put.expiry)
            case (nil, .value(let bytes, let contentType)): .set(bytes, contentType: contentType, put.expiry)
            case (nil, .tombstone): .delete
            }
        let condition: AtomicOperation.Condition =
            switch put.precondition {
            case .none: .always
            case .absent: .absent
            case .present: .present
            case .unchanged(let context): .unchanged(since: context)
            }
        return AtomicOperation(
            change, if: condition, siblings: .all, returning: .object, givesWay: insists ? .never : .withoutMajority)
    }

    // MARK: - The answer to an atomic operation

    private func success(leaving object: Object) -> WriteAnswer.Content {
        if let amount = write.increment {
            guard let last = object.siblings.last, last.content == .tombstone else { return .sum(object) }
            // The counter was new, and its expiry had passed when it was written.
            let sum = Sibling.Content.value(ByteBuffer(string: String(amount)), contentType: "")
            return .sum(Object(Sibling(dot: last.dot, timestamp: last.timestamp, content: sum)))
        }
        return put.returnsObject ? .object(object) : .written(context: ContextToken(reading: object, key: put.key).text)
    }

    /// A delete succeeds at the time of the read if its condition holds then, and there is nothing to delete.
    private func afterRead(_ response: Response) -> Step {
        var object = Object()
        switch response {
        case .found(let found): object = found
        case .absent, .written: break
        case .failed(let failure): return answer(failure)
        }
        // The delete has replaced expired values by a tombstone, so the time does not matter.
        guard object.isDeleted(at: 0), put.precondition.holds(for: object, at: 0) else {
            return answer(.preconditionFailed)
        }
        return answer(.written(context: object.isEmpty ? nil : ContextToken(reading: object, key: put.key).text))
    }

    private func answer(_ failure: RequestFailure) -> Step {
        var problem = Problem(failure, of: put)
        switch failure {
        case .timeIsDisputed:
            break
        case .invalid(let reason) where write.increment != nil && !failure.refusesAtomicOperations:
            problem = Problem(.conflict, "cannot-increment", "the key cannot be incremented: \(reason)").notApplied()
        case .unavailable, .timeout, .storage:
            // Some clients repeat every request that gets a 503, even a POST.
            problem.status = failure.outcome == .unknown ? .gatewayTimeout : .serviceUnavailable
        default:
            break
        }
        return answer(.problem(problem))
    }

    private func answer(_ content: WriteAnswer.Content) -> Step {
        .answer(WriteAnswer(content: content, isAtomic: true))
    }
}

extension WriteTerms {
    fileprivate var majority: Int { QuorumSize.quorum.resolved(owners: owners) }
}
