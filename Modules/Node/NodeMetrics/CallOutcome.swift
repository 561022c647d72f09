import Coordinator
import NodeControl

/// How a command of the atomic Redis port, or a call for a table, has ended. The name of a case is its label.
package enum CallOutcome: Int, CaseIterable, Sendable {
    case ok
    /// The client's own error, such as a wrong type, a failed condition or a missing grant.
    case error
    /// The node was overloaded.
    case throttled
    case failed

    package init(_ failure: RequestFailure) {
        let outcome = AnsweredRequest.Outcome(of: .failed(failure))
        self = outcome == .busy ? .throttled : outcome.isFailure ? .failed : .error
    }

    /// Whether the cluster has failed to serve the request, through no fault of the client.
    var isFailure: Bool { self == .throttled || self == .failed }
}
