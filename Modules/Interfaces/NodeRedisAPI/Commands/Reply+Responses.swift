import Coordinator
import NIOCore
import RedisCommands

extension Reply {
    static let wrongType = Reply.error(CommandError.wrongType.text)
    static let malformedOutput = Reply.error("ERR outcome unknown: the key's coordinator has sent a malformed reply")

    /// Decodes the output of a program: an array with the reply to each step.
    init(output: ByteBuffer?) {
        self = output.flatMap { try? Reply(unpacking: $0) } ?? .malformedOutput
    }

    /// Creates the error for a failed request. Clients retry after the codes `TRYAGAIN` and `CLUSTERDOWN`, so only
    /// requests without an effect get them.
    init(_ failure: RequestFailure) {
        self =
            switch failure {
            case .busy: .error("TRYAGAIN \(failure)")
            case .invalid where failure.isDenied: .error("NOPERM \(failure.denial ?? "")")
            case .unavailable(_, _, _, .notApplied): .error("CLUSTERDOWN \(failure)")
            default: .error("ERR \(failure)")
            }
    }

    /// Creates the error for a failed atomic operation, which begins with its outcome unless Redis has a text for it.
    init(ofAtomicOperation failure: RequestFailure) {
        self =
            switch failure {
            case _ where failure.outcome == .unknown: .error("ERR outcome unknown: \(failure)")
            case .valueIsStructured: .wrongType
            case .busy: .error("TRYAGAIN not applied: \(failure)")
            case .unavailable, .timeout, .timeIsDisputed: .error("CLUSTERDOWN not applied: \(failure)")
            case .tooLarge(let limit):
                .error("ERR string exceeds maximum allowed size (\(limit) bytes, --max-value-size)")
            case .invalid: Reply(failure)
            default: .error("ERR not applied: \(failure)")
            }
    }

    var isError: Bool {
        if case .error = self { true } else { false }
    }

    /// The elements if this is an array; otherwise none.
    var elements: [Reply] {
        if case .array(let elements) = self { elements } else { [] }
    }

    /// The reply to the one step of a program, given its output or its error.
    var onlyElement: Reply { isError ? self : elements.first ?? .malformedOutput }

    /// Whether this is an error after which clients send the command again.
    var invitesRetry: Bool {
        guard case .error(let text) = self else { return false }
        return text.hasPrefix("TRYAGAIN ") || text.hasPrefix("CLUSTERDOWN ")
    }
}
