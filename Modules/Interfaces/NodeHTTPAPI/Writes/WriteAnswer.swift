import Causality
import Coordinator
import StateMachines

/// What a client is told about a write, before it becomes a response or a result of a batch.
struct WriteAnswer {
    enum Content {
        /// The write has succeeded. A delete that has found nothing to delete has no context.
        case written(context: String?)
        /// The write has succeeded, and is answered like a read of this object.
        case object(Object)
        /// The increment has succeeded, and this object has the new number.
        case sum(Object)
        case problem(Problem)
    }

    var content: Content
    /// Whether the write was an atomic operation; `nil` if it was never meant to be one.
    var isAtomic: Bool?

    /// Returns the time at which to judge the expiry of the object. That of an atomic operation is judged already.
    func timeOfExpiry(now: UInt64) -> UInt64 { isAtomic == true ? 0 : now }
}

extension WriteAnswer.Content {
    /// Translates the response to a plain write.
    init(_ response: KeyResponse, to put: PutRequest) {
        switch response {
        case .written(_, let object?) where put.returnsObject: self = .object(object)
        case .written(let dot, _): self = .written(context: ContextToken(following: dot, of: put).text)
        case .found(let object): self = .object(object)
        case .absent, .returned: self = .object(Object())
        case .failed(let failure): self = .problem(Problem(failure, of: put))
        }
    }
}
