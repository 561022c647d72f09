import Causality
public import Coordinator
import StateMachines

/// How the work of a span has ended. It never contains the text of an error, so it cannot reveal a key or a value.
public struct SpanOutcome: Hashable, Sendable {
    /// A word from a small set, such as `written` or `timeout`.
    public let name: String
    /// Whether the span's status is an error.
    public let isError: Bool
    /// The names of the members whose answers a failed request lacked.
    public private(set) var missing: [String] = []

    /// Returns an outcome that is not an error.
    public static func success(_ name: String) -> SpanOutcome { SpanOutcome(name: name, isError: false) }

    /// Returns an outcome that is an error.
    public static func error(_ name: String) -> SpanOutcome { SpanOutcome(name: name, isError: true) }
}

extension SpanOutcome {
    /// Creates the outcome of a client's request.
    public init(_ response: Response) {
        self =
            switch response {
            case .found: .success("found")
            case .absent: .success("absent")
            case .written: .success("written")
            case .failed(let failure): SpanOutcome(failure)
            }
    }

    package init(of response: KeyResponse) {
        switch response {
        case .found, .absent, .written, .returned, .failed: self.init(Response(response))
        }
    }

    /// Creates the outcome of a request that has failed.
    public init(_ failure: RequestFailure) {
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
            case .invalid: .error("invalid")
            case .storage: .error("storage")
            }
        switch failure {
        case .unavailable(_, _, let members, _), .timeout(_, _, let members, _):
            missing = members.map { $0.name.isEmpty ? $0.id.description : $0.name }
        default: break
        }
    }

    /// Creates the outcome of a request to another node.
    public init(_ response: ReplicaResponse) {
        self =
            switch response {
            case .copy(let object): .success(object == nil ? "absent" : "found")
            case .stored: .success("stored")
            case .coordinated(let response, _): SpanOutcome(response)
            case .time: .success("answered")
            case .tooLate: .error("too-late")
            case .differentView: .error("different-view")
            case .busy: .error("busy")
            case .damaged: .error("damaged")
            case .failed: .error("storage")
            }
    }
}
