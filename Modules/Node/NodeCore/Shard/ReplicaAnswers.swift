import Causality
import Coordinator
import Storage

// The answers of a replica and of its store. The cases of the public enums are frozen, so three newer answers travel as
// cases that do not otherwise occur for their request. Those of a replica are packed and unpacked only here.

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
    /// Returns the response that carries ``AnswerToGet/copy(_:isVouched:)``. An unvouched copy borrows the answer to a
    /// forwarded write.
    static func carrying(copy object: Object?, isVouched: Bool) -> ReplicaResponse {
        isVouched ? .copy(object) : .coordinated(object.map(Response.found) ?? .absent, at: nil)
    }
}

/// A replica's answer to the object of a write.
enum AnswerToPut {
    case stored(isDurable: Bool)
    /// It is stored, and has lacked these dots (``UnseenReports``).
    case storedReporting(unseen: CausalContext)
    case differentView
    case failed

    init(_ response: ReplicaResponse) {
        switch response {
        case .stored(let isDurable): self = .stored(isDurable: isDurable)
        case .copy(let carrier?): self = .storedReporting(unseen: carrier.context)
        case .differentView: self = .differentView
        case .copy(nil), .busy, .failed, .damaged, .coordinated, .tooLate, .time: self = .failed
        }
    }
}

extension ReplicaResponse {
    /// Returns the response that carries ``AnswerToPut/storedReporting(unseen:)``.
    static func storedReporting(unseen: CausalContext) -> ReplicaResponse { .copy(Object(carrying: unseen)) }
}

/// The local store's answer to a write that this node coordinates, or to the object of one.
///
/// A merge that has to report reaches the store as a `write` in the stage `replicated`, and returns as `written`,
/// although nothing has got a dot. This type tells the two apart again. The report cannot bypass those enums, because a
/// program with a driver of its own passes nothing else between shard and store.
enum StoreAnswerToPut {
    /// The write has its dot.
    case written(Object, Dot)
    /// The object is merged, and has lacked these dots. A coordinator merges too, if its write is restarted.
    case mergedReporting(unseen: CausalContext)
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
