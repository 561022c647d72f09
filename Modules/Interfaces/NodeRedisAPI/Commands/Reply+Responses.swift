import Coordinator
import NIOCore
import RedisCommands

extension Reply {
    static let wrongType = Reply.error(CommandError.wrongType.text)
    static let malformedOutput = Reply(.uncertain, "outcome unknown: the key's coordinator has sent a malformed reply")

    /// Decodes the output of a program: an array with the reply to each step.
    init(output: ByteBuffer?) {
        self = output.flatMap { try? Reply(unpacking: $0) } ?? .malformedOutput
    }

    /// Creates the error for a failed request.
    init(_ failure: RequestFailure) {
        if case .denied(let reason) = failure {
            self = .error("NOPERM \(reason)")
        } else {
            self = Reply(ErrorCode(failure), "\(failure)")
        }
    }

    /// Creates the error for a failed atomic operation, which begins with its outcome unless Redis has a text for it.
    init(ofAtomicOperation failure: RequestFailure) {
        self =
            switch failure {
            case _ where failure.outcome == .unknown: Reply(.uncertain, "outcome unknown: \(failure)")
            case .valueIsStructured: .wrongType
            case .tooLarge(let limit):
                Reply(.refused, "string exceeds maximum allowed size (\(limit) bytes, --max-value-size)")
            case .invalid, .denied, .timeIsDisputed: Reply(failure)
            default: Reply(ErrorCode(failure), "not applied: \(failure)")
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

    /// The reply with the code `LOADING` if it invites a retry. Clients of a standalone Redis know only that one.
    var asLoading: Reply {
        guard invitesRetry, case .error(let text) = self else { return self }
        return .error("LOADING\(text.drop { $0 != " " })")
    }
}
