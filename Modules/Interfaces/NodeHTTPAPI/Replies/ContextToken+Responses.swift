import Causality
import Coordinator
import StateMachines

/// The contexts that responses have. They fit into headers, whatever the key has been through.
extension ContextToken {
    /// Creates the token for a client that has read an object.
    init(reading object: Object, key: ByteBuffer) {
        self.init(ContextAbridgement.headers.context(of: object), key: key)
    }

    /// Creates the token for a client whose write was given a dot.
    init(following dot: Dot, of put: PutRequest) {
        self.init(ContextAbridgement.headers.context(following: dot, seeing: put.seeing), key: put.key)
    }
}
