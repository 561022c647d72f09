import Causality
import Coordinator
import StateMachines

/// A put, a delete or an increment, as a request or an operation of a batch asks for it.
struct KeyWrite {
    /// The request for a plain write. Of an increment, the content is its body, which has to be empty.
    var put: PutRequest
    /// The parameter `atomic`.
    let atomic: Bool?
    /// The amount of an increment.
    let increment: Int64?

    /// The header fields or JSON keys that say what a writer has seen.
    struct Fields {
        var ifMatch: String?
        var ifNoneMatch: String?
        var context: String?
        /// The name of the context in errors.
        var contextName: String
    }

    init(key: ByteBuffer, content: Sibling.Content, fields: Fields, parameters: QueryParameters) throws(Problem) {
        let conditions: WriteConditions
        do {
            conditions = try WriteConditions(ifMatch: fields.ifMatch, ifNoneMatch: fields.ifNoneMatch, key: key)
        } catch {
            var problem = error
            // A tag that matches no state of the key loses every race.
            if problem == .foreignTag { problem.isAtomic = parameters.atomic ?? true }
            throw problem
        }
        let seeing = try WriteContext(
            field: fields.context, named: fields.contextName, key: key, otherwise: conditions.seen)
        put = PutRequest(
            key: key, content: content, seeing: seeing, precondition: conditions.precondition,
            expiry: parameters.expiry, returnsObject: parameters.returnsObject, options: parameters.options)
        atomic = parameters.atomic
        increment = parameters.increment
    }

    /// Whether nothing in the request raises the question of an atomic operation.
    var isPlain: Bool { put.precondition == .none && atomic == nil && increment == nil }
}

extension WriteContext {
    /// Parses the context of a write: `none` for a writer that has seen nothing, or the token of a read or write.
    /// Without a field it is `otherwise`, or everything that the quorum has.
    fileprivate init(field: String?, named name: String, key: ByteBuffer, otherwise: CausalContext?) throws(Problem) {
        guard let field else {
            self = otherwise.map { .seen($0) } ?? .everythingHere
            return
        }
        guard field != "none" else {
            self = .seen(CausalContext())
            return
        }
        do throws(ContextToken.Failure) {
            self = .seen(try ContextToken(text: field, key: key).context)
        } catch {
            switch error {
            case .foreign: throw .invalid(name, "this is the context of another key")
            case .malformed: throw .invalid(name, "must be none, or the context returned by a read or write")
            }
        }
    }
}
