import Causality
import Storage

/// What a replica's store has done with an object that a coordinator has made.
///
/// A new case of `PreparedOperation` would break users' switches, so the store reports unseen dots as `written`.
enum PreparedCopy {
    /// It is in the batch. `unseen` has the local dots that a write without a context lacks (``UnseenReports``).
    case stored(unseen: Object?)
    case refused(StoreRefusal)

    init(_ operation: PreparedOperation) {
        switch operation {
        case .accepted, .partitionDirtied: self = .stored(unseen: nil)
        case .written(let unseen, _): self = .stored(unseen: unseen)
        case .refused(let refusal): self = .refused(refusal)
        }
    }
}
