import Causality
import Coordinator

/// A replica's answer to the object of a write.
enum AnswerToPut {
    case stored(isDurable: Bool)
    /// It has stored the object, and has dots that the write has not seen (``UnseenReports``).
    case storedButUnseen(Object)
    case differentView
    case failed

    init(_ response: ReplicaResponse) {
        switch response {
        case .stored(let isDurable): self = .stored(isDurable: isDurable)
        case .copy(let unseen?): self = .storedButUnseen(unseen)
        case .differentView: self = .differentView
        case .copy(nil), .busy, .failed, .damaged, .coordinated, .tooLate, .time: self = .failed
        }
    }
}

extension ReplicaResponse {
    /// Returns the response that carries ``AnswerToPut/storedButUnseen(_:)``. A new case would break users' switches,
    /// so it is a `copy`, which does not otherwise answer a write.
    static func storedButUnseen(_ unseen: Object) -> ReplicaResponse { .copy(unseen) }
}
