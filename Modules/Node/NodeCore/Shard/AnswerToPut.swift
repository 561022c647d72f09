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
    /// Returns the response that carries ``AnswerToPut/stored(isDurable:)`` or ``AnswerToPut/storedButUnseen(_:)``.
    /// A new case would break users' switches, so the unseen dots are sent as `copy`.
    static func acknowledging(unseen: Object?, isDurable: Bool) -> ReplicaResponse {
        unseen.map { .copy($0) } ?? .stored(durable: isDurable)
    }
}
