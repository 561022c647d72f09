import Coordinator

/// How an atomic operation has ended for its client, for metrics.
package enum AtomicOutcome: Hashable, Sendable {
    /// It has written.
    case done
    /// It has run, and found nothing to write.
    case conditionFailed
    case notApplied
    case unknown

    /// Creates the outcome of the response to an operation.
    package init(_ response: KeyResponse) {
        self =
            switch response {
            case .written, .returned(_, _, .some): .done
            case .found, .absent, .returned, .failed(.preconditionFailed): .conditionFailed
            case .failed(let failure): failure.outcome == .unknown ? .unknown : .notApplied
            }
    }
}
