import Causality
import Coordinator
import StateMachines

/// How the work of a span has ended. It never contains the text of an error, so it cannot reveal a key or a value.
package struct SpanOutcome: Hashable, Sendable {
    /// A word from a small set, such as `written` or `timeout`.
    package let name: String
    /// Whether the span's status is an error.
    package let isError: Bool
    /// The names of the members whose answers a failed request lacked.
    package private(set) var missing: [String] = []

    /// Returns an outcome that is not an error.
    package static func success(_ name: String) -> SpanOutcome { SpanOutcome(name: name, isError: false) }

    /// Returns an outcome that is an error.
    package static func error(_ name: String) -> SpanOutcome { SpanOutcome(name: name, isError: true) }
}

extension SpanOutcome {
    /// Creates the outcome of a client's request.
    package init(of response: KeyResponse) {
        self =
            switch response {
            case .found, .returned(_, _, nil): .success("found")
            case .absent: .success("absent")
            case .written, .returned: .success("written")
            case .failed(let failure): SpanOutcome(failure)
            }
    }

    /// Creates the outcome of a request that has failed.
    package init(_ failure: RequestFailure) {
        self =
            switch failure {
            case .unavailable: .error("unavailable")
            case .timeout: .error("timeout")
            case .unattainable: .error("unattainable")
            case .busy: .error("busy")
            case .tooLarge: .error("too-large")
            case .tooManySiblings: .error("too-many-siblings")
            // This is the answer to the client's question, and nothing has gone wrong.
            case .preconditionFailed: .success("precondition-failed")
            case .invalid, .denied, .timeIsDisputed, .valueIsStructured: .error("invalid")
            case .storage, .full: .error("storage")
            }
        switch failure {
        case .unavailable(_, _, let members, _), .timeout(_, _, let members, _):
            missing = members.map { $0.name.isEmpty ? $0.id.description : $0.name }
        default: break
        }
    }

    /// Creates the outcome of a request to another node.
    package init(_ response: PeerResponse) {
        self =
            switch response {
            case .copy(let object), .nonVotingCopy(let object): .success(object == nil ? "absent" : "found")
            case .same: .success("same")
            case .stored, .storedButUnseen: .success("stored")
            case .coordinated(let response, _): SpanOutcome(of: response)
            case .time: .success("answered")
            case .tooLate, .farewell: .error("too-late")
            case .differentView: .error("different-view")
            case .busy: .error("busy")
            case .damaged: .error("damaged")
            case .failed, .lacksRoom: .error("storage")
            }
    }
}
