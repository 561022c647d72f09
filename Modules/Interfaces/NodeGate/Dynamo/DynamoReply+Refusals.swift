import Coordinator
import DynamoProtocol

extension DynamoReply {
    package static let overloaded: DynamoReply = DynamoReply(
        error: "ThrottlingException", "The node is overloaded, and has not begun the request: repeat it later")

    package init(_ refusal: GateRefusal) {
        switch refusal {
        case .stopping:
            self.init(
                error: "ServiceUnavailable", "this node is stopping: repeat the request at another one", status: 503)
        case .denied(let reason): self.init(error: "AccessDeniedException", reason)
        case .unsupported(let reason): self.init(error: "UnknownOperationException", reason)
        // The SDKs would repeat a 503 many times before they show its message.
        case .standby: self.init(error: "AccessDeniedException", GateRefusal.standbyReason)
        case .lacksData(let reason): self.init(error: "ServiceUnavailable", reason, status: 503)
        }
    }

    /// Creates the reply to a call that a ``WaitingLine`` has refused.
    package init(refusedByLine failure: RequestFailure) {
        self = if case .busy = failure { .overloaded } else { DynamoReply(.stopping) }
    }
}
