import Causality
import Coordinator

/// When a request may be sent again. A request that was certainly not applied always may.
package enum Repetition: Sendable {
    /// Not if it may have been applied.
    case never
    /// Also if it may have been applied, but only after the attempt has failed.
    case afterFailure
    /// Also while its node is silent.
    case afterSilence
    /// At any time, because it has no effect. A slow read of a key is hedged.
    case harmless

    /// Returns the repetition of a write. `ClusterClient.md` gives the reasons.
    package init(of request: PutRequest, policy: WriteRetries) {
        // Without a context, a late copy would replace newer values. With a precondition, the second attempt would be
        // rejected because of the first, and report a write as not applied that was.
        guard case .seen = request.seeing, request.precondition == .none else {
            self = .never
            return
        }
        self =
            switch policy {
            case .ifNotApplied: .never
            case .afterFailure: .afterFailure
            case .afterSilence: .afterSilence
            }
    }
}
