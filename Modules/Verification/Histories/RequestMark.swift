import Coordinator

/// Something that happens to requests now and then. A ``Workload`` counts them, to show what a run has covered.
package enum RequestMark: CaseIterable, Sendable {
    // Responses
    case written, read, absent, siblingsRead, tombstoneRead
    case unavailable, timeout, unknownOutcome, busy, storageRefusal, tooManySiblings
    // Requests
    case blindWrite, contextualWrite, staleWrite, handedOver, expiringWrite, delete, largeValue, strictRead
    case conditionalWrite, returnedObject, preconditionFailed
    // Session guarantees that a read broke; allowed to sloppy reads
    case readGoneBack, ownWriteUnread, causeUnread, earlierWriteUnread

    /// The mark of a failure; `nil` if the request itself was wrong.
    init?(_ failure: RequestFailure) {
        switch failure {
        case .unavailable: self = .unavailable
        case .timeout: self = .timeout
        case .busy: self = .busy
        case .storage, .full: self = .storageRefusal
        case .tooManySiblings: self = .tooManySiblings
        case .preconditionFailed: self = .preconditionFailed
        case .unattainable, .tooLarge, .invalid, .denied, .timeIsDisputed, .valueIsStructured: return nil
        }
    }

    /// The mark of a session guarantee that a read broke.
    init(breaking guarantee: Invariant) {
        switch guarantee {
        case .monotonicReads: self = .readGoneBack
        case .readYourWrites: self = .ownWriteUnread
        case .writesFollowReads: self = .causeUnread
        default: self = .earlierWriteUnread
        }
    }
}
