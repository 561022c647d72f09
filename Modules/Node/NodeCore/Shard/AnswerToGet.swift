import Causality
import Coordinator

/// A replica's answer to a read, or to the write-back of its result.
enum AnswerToGet {
    /// Its copy. An unvouched one is not evidence of a vote (``RegisterWatch``).
    case copy(Object?, isVouched: Bool)
    case wroteBack
    case differentView
    case damaged
    case failed

    init(_ response: ReplicaResponse) {
        switch response {
        case .copy(let object): self = .copy(object, isVouched: true)
        case .coordinated(.found(let object), _): self = .copy(object, isVouched: false)
        case .coordinated(.absent, _): self = .copy(nil, isVouched: false)
        case .stored: self = .wroteBack
        case .differentView: self = .differentView
        case .damaged: self = .damaged
        case .busy, .failed, .coordinated, .tooLate, .time: self = .failed
        }
    }
}

extension ReplicaResponse {
    /// Returns the response that carries ``AnswerToGet/copy(_:isVouched:)``. A new case would break users'
    /// switches, so an unvouched copy is sent as `coordinated`, which does not otherwise answer a read.
    static func carrying(copy object: Object?, isVouched: Bool) -> ReplicaResponse {
        isVouched ? .copy(object) : .coordinated(object.map(Response.found) ?? .absent, at: nil)
    }
}
