import Coordinator

/// An error response of the HTTP API.
struct ToystoreProblem: Decodable {
    var type: String
    var detail: String
    var required: Int?
    var available: Int?
    var limit: Int?
    var outcome: String?
    var retryAfterMilliseconds: Int?

    /// The failure that the node had.
    var failure: RequestFailure {
        let outcome: RequestFailure.Outcome = outcome == "not-applied" ? .notApplied : .unknown
        switch type.split(separator: ":").last {
        case "unavailable":
            return .unavailable(required: required ?? 0, available: available ?? 0, missing: [], outcome: outcome)
        case "timeout": return .timeout(required: required ?? 0, available: available ?? 0, outcome: outcome)
        case "busy": return .busy(retryAfterMilliseconds: retryAfterMilliseconds ?? 0)
        case "too-large": return .tooLarge(limit: limit ?? 0)
        case "too-many-siblings": return .tooManySiblings(limit: limit ?? 0)
        case "precondition-failed": return .preconditionFailed
        case "storage": return .storage(detail, outcome: outcome)
        default: return .invalid("\(type): \(detail)")
        }
    }
}
