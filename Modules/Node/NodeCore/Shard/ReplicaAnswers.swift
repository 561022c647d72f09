import Causality
import Coordinator
import Storage

// What the answer of a replica, or of the local store, means to the request that has asked. The cases of the public
// enums are frozen, so three newer answers travel as cases that do not otherwise occur for their request
// (`ReplicaMessage.swift` in `Coordinator`, `StoreOperation.swift` in `Storage`). Here they get cases of their own.

/// A replica's answer to a read, or to the write-back of its result.
enum AnswerToGet {
    case copy(Object?)
    /// A copy that is not evidence of a vote (``RegisterWatch``).
    case unvouchedCopy(Object?)
    case wroteBack
    case differentView
    case damaged
    case failed

    init(_ response: ReplicaResponse) {
        switch response {
        case .copy(let object): self = .copy(object)
        case .coordinated: self = response.unvouchedCopy.map(Self.unvouchedCopy) ?? .failed
        case .stored: self = .wroteBack
        case .differentView: self = .differentView
        case .damaged: self = .damaged
        case .busy, .failed, .tooLate, .time: self = .failed
        }
    }
}

/// A replica's answer to the object of a write.
enum AnswerToPut {
    case stored(isDurable: Bool)
    /// It is stored, and has lacked this context (``UnseenReports``).
    case storedReporting(unseen: Object)
    case differentView
    case failed

    init(_ response: ReplicaResponse) {
        switch response {
        case .stored(let isDurable): self = .stored(isDurable: isDurable)
        case .copy: self = response.reportedUnseen.map(Self.storedReporting) ?? .failed
        case .differentView: self = .differentView
        case .busy, .failed, .damaged, .coordinated, .tooLate, .time: self = .failed
        }
    }
}

/// The local store's answer to a write that this node coordinates.
enum StoreAnswerToPut {
    /// The write has its dot.
    case written(Object, Dot)
    /// The write was restarted under another view, so the store has merged its object. It reports like any replica.
    case mergedReporting(unseen: Object)
    case merged
    case refused(StoreRefusal)

    init(_ operation: PreparedOperation) {
        switch operation {
        case .written(let object, let dot): self = operation.unseen.map(Self.mergedReporting) ?? .written(object, dot)
        case .refused(let refusal): self = .refused(refusal)
        case .accepted, .partitionDirtied: self = .merged
        }
    }
}
