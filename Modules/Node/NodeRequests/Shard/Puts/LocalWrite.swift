import Causality
import Storage

/// How far the coordinator's own store is with a write.
///
/// A write that is restarted under another view keeps its object, which the store merges once more. So any phase after
/// `preparing` can be followed by another commit, or by a rejection.
enum LocalWrite {
    /// The object that the store made for the write, and the write's dot.
    typealias Made = (object: Object, dot: Dot)

    case preparing
    case prepared(Made)
    case committed(Made)
    case failed(Made, StorageFailure)
    /// The store has rejected the merge after a restart, so its next commit does not contain the object.
    case rejected(Made, earlierFailure: StorageFailure?)

    var made: Made? {
        switch self {
        case .preparing: nil
        case .prepared(let made), .committed(let made), .failed(let made, _), .rejected(let made, _): made
        }
    }

    var hasDot: Bool { made != nil }

    /// Why the last commit of the object has failed.
    var failure: StorageFailure? {
        switch self {
        case .preparing, .prepared, .committed: nil
        case .failed(_, let failure): failure
        case .rejected(_, let failure): failure
        }
    }

    /// Whether a commit that the store reports for the write has contained the object.
    var isInBatch: Bool {
        switch self {
        case .preparing, .rejected: false
        case .prepared, .committed, .failed: true
        }
    }

    mutating func commit(_ failure: StorageFailure?) {
        guard let made else { return }
        self = failure.map { .failed(made, $0) } ?? .committed(made)
    }

    mutating func rejectMerge() {
        guard let made else { return }
        self = .rejected(made, earlierFailure: failure)
    }

    mutating func restart() {
        guard case .rejected(let made, let failure) = self else { return }
        self = failure.map { .failed(made, $0) } ?? .prepared(made)
    }
}
