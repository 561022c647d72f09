import Coordinator
import RedisCommands

extension Reply {
    /// Creates the error for a failed request. Clients retry after the codes `TRYAGAIN` and `CLUSTERDOWN`, so only
    /// requests without an effect get them.
    init(_ failure: RequestFailure) {
        self =
            switch failure {
            case .busy: .error("TRYAGAIN \(failure)")
            case .unavailable(_, _, _, .notApplied): .error("CLUSTERDOWN \(failure)")
            default: .error("ERR \(failure)")
            }
    }

    /// Creates the error for a failed atomic operation, which begins with its outcome unless Redis has a text for it.
    init(ofAtomicOperation failure: RequestFailure) {
        self =
            switch failure {
            case _ where failure.outcome == .unknown: .error("ERR outcome unknown: \(failure)")
            case .busy: .error("TRYAGAIN not applied: \(failure)")
            case .unavailable, .timeout: .error("CLUSTERDOWN not applied: \(failure)")
            case .tooLarge(let limit): .error("ERR string exceeds maximum allowed size (\(limit) bytes)")
            case .invalid(let reason): .error("ERR \(reason)")
            default: .error("ERR not applied: \(failure)")
            }
    }

    /// Whether this is an error after which clients send the command again.
    var invitesRetry: Bool {
        guard case .error(let text) = self else { return false }
        return text.hasPrefix("TRYAGAIN ") || text.hasPrefix("CLUSTERDOWN ")
    }
}
