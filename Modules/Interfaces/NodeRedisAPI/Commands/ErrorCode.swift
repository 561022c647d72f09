import Coordinator
import RedisCommands

/// The codes of the errors that Redis would not have given.
///
/// None of them is `ERR`, for which phpredis returns `false` instead of throwing. An application takes that for a
/// missing key, or does not look at it.
enum ErrorCode: String {
    /// The command has had no effect, and repeating it does not help.
    case refused = "REFUSED"
    /// The same, because the command needs several keys at once. Redis Cluster has this code too.
    case severalKeys = "CROSSSLOT"
    /// The command may have had an effect, or a part of it, or may still have one.
    case uncertain = "UNCERTAIN"
    /// The command has had no effect, because the node is overloaded. Clients repeat it.
    case tryAgain = "TRYAGAIN"
    /// The command has had no effect, because too few replicas have answered. Clients repeat it.
    case clusterDown = "CLUSTERDOWN"

    init(_ failure: RequestFailure) {
        self =
            switch failure {
            case _ where failure.outcome == .unknown: .uncertain
            case .busy: .tryAgain
            case .unavailable, .timeout, .timeIsDisputed: .clusterDown
            default: .refused
            }
    }
}

extension Reply {
    init(_ code: ErrorCode, _ message: String) {
        self = .error("\(code.rawValue) \(message)")
    }
}

extension CommandError {
    init(_ code: ErrorCode, _ message: String) {
        self.init(message, code: code.rawValue)
    }
}
