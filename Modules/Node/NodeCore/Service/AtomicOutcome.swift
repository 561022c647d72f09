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
    package init(_ response: Response, mayGiveWay: Bool) {
        self =
            switch response {
            case .written: .done
            case .found, .absent: mayGiveWay ? .fallback : .conditionFailed
            case .failed(.preconditionFailed): .conditionFailed
            case .failed(let failure): failure.outcome == .unknown ? .unknown : .notApplied
            }
    }
}
