import Coordinator

/// How an atomic operation has ended for its client, for metrics.
package enum AtomicOutcome: Hashable, Sendable {
    /// It has written.
    case done
    /// It has run, and found nothing to write.
    case conditionFailed
    case notApplied
    case unknown
    /// It was answered by a read, after which its sender may go on with plain writes.
    case fallback

    /// Creates the outcome of the response to an operation.
    package init(_ response: KeyResponse) {
        self =
            switch response {
            case .written, .returned(_, _, .some): .done
            case .found, .absent, .returned, .failed(.preconditionFailed): .conditionFailed
            case .fellBack: .fallback
            case .failed(let failure): failure.outcome == .unknown ? .unknown : .notApplied
            }
    }
}
