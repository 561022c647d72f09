import Causality
import Storage

/// What a replica's store has done with an object that a coordinator has made.
enum PreparedCopy {
    /// It is in the batch.
    case stored
    /// It is in the batch, and the local copy has dots that its write has not seen (``UnseenReports``).
    case storedButUnseen(Object)
    case refused(StoreRefusal)

    init(_ operation: PreparedOperation) {
        switch operation {
        case .accepted, .partitionDirtied: self = .stored
        case .written(let unseen, _): self = .storedButUnseen(unseen)
        case .refused(let refusal): self = .refused(refusal)
        }
    }
}
