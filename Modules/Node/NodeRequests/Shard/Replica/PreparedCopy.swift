import Causality
import Hashing
import StateMachines
import Storage

/// What a replica's store has done with an object that a coordinator has made.
enum PreparedCopy {
    /// It is in the batch.
    case stored
    /// It is in the batch, and the local copy has dots that its write has not seen.
    case storedButUnseen
    case refused(StoreRefusal)

    init(_ operation: PreparedOperation) {
        switch operation {
        case .accepted, .partitionDirtied: self = .stored
        case .written: self = .storedButUnseen
        case .refused(let refusal): self = .refused(refusal)
        }
    }
}

extension StoreOperation {
    /// Returns the operation with which a replica stores another node's object. For a write without a context, it
    /// reports if that has not seen all.
    static func storing(
        _ object: Object, token: Token, key: ByteBuffer, generation: ReapGeneration, asksForUnseen: Bool
    ) -> StoreOperation {
        asksForUnseen
            ? .replicate(token: token.value, key: key, object: object, generation: generation)
            : .merge(token: token.value, key: key, object: object, generation: generation)
    }
}
