import Causality
import Coordinator

// What a `ReplicaResponse` means to the request that has asked. Its cases are frozen, so two newer answers travel as
// cases that do not otherwise occur for their request. Only this file has to know that.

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
