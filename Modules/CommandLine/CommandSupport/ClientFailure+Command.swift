import ClusterClient
import Coordinator
import RPC
import StateMachines

extension ClientFailure {
    /// The exit status of a command that failed this way.
    package var status: ExitStatus {
        switch self {
        case _ where isDenied: .denied
        case .failed(.preconditionFailed): .no
        case .failed(.timeIsDisputed): .cannotServe
        case .failed(.unattainable), .failed(.tooLarge), .failed(.invalid),
            .failed(.valueIsStructured), .tooLarge, .invalid:
            .usage
        case .failed, .unreachable, .noAnswer, .malformedAnswer, .busy, .cancelled, .closed: .cannotServe
        }
    }

    /// What the user can do about it.
    package var advice: String {
        switch self {
        case .failed(.denied):
            "Use a token that allows it, or --secret-file."
        case _ where isDenied:
            "Give --secret-file, or --tls-ca and a valid token in --token-file or TOYSTORE_TOKEN."
        case .unreachable(let nodes) where nodes.contains { if case .tlsFailed = $0.reason { true } else { false } }:
            "Check --node, and --secret-file or --tls-ca."
        case .unreachable(let nodes) where nodes.contains { $0.reason == .speaksHTTP }:
            "Pass the node's base port to --node: \(Endpoint.standardPort) unless it was configured, and usually one below the HTTP port."
        case .unreachable(let nodes) where nodes.contains { $0.reason == .speaksRedis }:
            "Pass the node's base port to --node: \(Endpoint.standardPort) unless it was configured, and usually two below the Redis port."
        case .unreachable(let nodes) where nodes.contains { $0.reason == nil || $0.reason == .handshakeTimeout }:
            "Check that a node runs there, and that --node has its base port: that is usually two below the Redis port."
        case .unreachable:
            "Start a node there, or name a running one with --node HOST[:PORT] or in TOYSTORE_NODE."
        case .noAnswer:
            "Read the key before you write it again, allow more time with --timeout, or use another --node."
        case .malformedAnswer:
            "Make sure that toystore and the nodes are of the same release."
        case .failed(.timeIsDisputed):
            "Run toystore status to see the members."
        case .failed(.unavailable):
            "Run toystore status to see which members are missing, or require fewer replicas."
        case .failed(.unattainable):
            "Require fewer replicas."
        case .failed(.timeout):
            "Try again, or allow more time with --timeout."
        case .failed(.busy), .busy, .cancelled, .closed:
            "Try again."
        case .failed(.tooLarge), .tooLarge:
            "Store it in parts, or raise --max-value-size on the nodes."
        case .failed(.tooManySiblings):
            "toystore get --all shows the siblings and their context."
        case .failed(.preconditionFailed), .failed(.invalid), .failed(.valueIsStructured),
            .invalid:
            "See toystore help."
        case .failed(.storage), .failed(.full):
            "See toystore status, and check the node's log and disk."
        }
    }

    package typealias Verdict = (status: ExitStatus, advice: String)

    package var verdict: Verdict { (status, advice) }

    /// The verdict of a command that is atomic or fails.
    package var atomicVerdict: Verdict {
        switch self {
        case _ where outcome == .unknown:
            (.unknown, "Read the key with --strict before you repeat the command.")
        case .failed(.unavailable):
            (.cannotServe, "Run toystore status to see which members are missing.")
        default:
            verdict
        }
    }
}

extension ToystoreClient {
    /// Describes a failure with the names of missing members instead of their ids. Returns `nil` if no member is
    /// missing, or if no node knows the names in time.
    func naming(_ failure: ClientFailure) async -> String? {
        guard case .failed(.unavailable(_, _, let missing, _)) = failure, !missing.isEmpty,
            let cluster = try? await status(timeout: .seconds(2))
        else { return nil }
        return cluster.members.reduce(failure.description) { $0.replacing($1.id, with: $1.name) }
    }
}
