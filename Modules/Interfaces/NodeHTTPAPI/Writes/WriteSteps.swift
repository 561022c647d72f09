import Causality
import Coordinator
import NIOHTTP1
import NodeGate
import StateMachines

/// The requests of a write that has a condition, names `atomic` or is an increment, and the answer to it.
///
/// If an atomic delete has written nothing, a strict read follows, to tell a missing value from a failed condition.
struct WriteSteps {
    enum Step {
        case send(KeyRequest)
        case answer(WriteAnswer)
    }

    private enum Stage {
        case plain, atomic, read
    }

    private let write: KeyWrite
    private let terms: WriteTerms
    private var stage: Stage = .plain

    init(write: KeyWrite, terms: WriteTerms) {
        (self.write, self.terms) = (write, terms)
    }

    private var put: PutRequest { write.put }

    /// Returns the first step.
    mutating func begin() -> Step {
        if let problem = flawOfIncrement { return .answer(WriteAnswer(content: .problem(problem.notApplied()))) }
        do {
            guard try put.isAtomic(wanted: write.increment == nil ? write.atomic : true, owners: terms.owners) else {
                return .send(.put(put))
            }
            stage = .atomic
            return .send(.atomic(AtomicCommand(operation, on: put.key, timeout: put.options.timeout)))
        } catch {
            let problem: Problem = Problem(error, mayBePlain: write.atomic == nil && write.increment == nil)
            return .answer(WriteAnswer(content: .problem(problem.notApplied())))
        }
    }

    /// Returns the step that follows a response, `elapsed` nanoseconds after the first one.
    mutating func step(after response: KeyResponse, elapsed: Int64) -> Step {
        switch response {
        case _ where stage == .read:
            return afterRead(response)
        case _ where stage == .plain:
            return .answer(WriteAnswer(content: .init(response, to: put), isAtomic: false))
        case .written(_, let object):
            return answer(success(leaving: object ?? Object()))
        case .failed(.preconditionFailed) where put.content == .tombstone && put.precondition != .present:
            guard put.precondition != .none else { return answer(.written(context: nil)) }
            stage = .read
            let timeout: Int64 = max((put.options.timeout ?? terms.timeout) - elapsed, 1_000_000)
            let options = RequestOptions(read: .quorum, sloppy: false, timeout: timeout)
            return .send(.get(GetRequest(key: put.key, options: options)))
        case .failed(let failure):
            return answer(failure)
        case .found, .absent, .returned:
            return answer(.storage("unexpected response to an atomic operation", outcome: .unknown))
        }
    }

    private var flawOfIncrement: Problem? {
        guard write.increment != nil else { return nil }
        if write.atomic == false { return .invalid("atomic", "an increment is always atomic") }
        return put.content.byteCount == 0 ? nil : .invalid("body", "must be empty: give the amount after ?increment=")
    }

    private var operation: AtomicOperation {
        let change: AtomicOperation.Change =
            switch (write.increment, put.content) {
            case (let amount?, _): .increment(amount, ifNew: put.expiry)
            case (nil, .value(let bytes, let contentType)): .set(bytes, contentType: contentType, put.expiry)
            case (nil, .tombstone): .delete
            }
        return AtomicOperation(
            change, if: AtomicOperation.Condition(put.precondition), siblings: .all, returning: .object)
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
    private func afterRead(_ response: KeyResponse) -> Step {
        var object = Object()
        switch response {
        case .found(let found): object = found
        case .absent, .written, .returned: break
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
        case .invalid where write.increment != nil, .valueIsStructured where write.increment != nil:
            problem = Problem(.conflict, "cannot-increment", "the key cannot be incremented: \(failure)").notApplied()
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

extension Problem {
    /// Creates the refusal of a write that cannot be atomic. `mayBePlain` says that it has only a condition.
    fileprivate init(_ obstacle: AtomicObstacle, mayBePlain: Bool) {
        let other: String = mayBePlain ? ". With atomic=false, only one owner checks the condition" : ""
        self =
            switch obstacle {
            case .quorum(let parameter, let majority, let owners):
                .invalid(
                    "\(parameter)",
                    "an atomic write is acknowledged by a majority, here \(majority) of \(owners) owners: "
                        + "leave out this parameter\(other)")
            case .context:
                .invalid(
                    "context",
                    "an atomic write replaces all values: leave out the context, or send it in If-Match\(other)")
            }
    }
}
