public import Causality
import StateMachines

/// The response to a ``Request``: exactly one, by its deadline.
public enum Response: Equatable, Sendable {
    /// The merged object of a read. It may contain only tombstones or expired values.
    case found(Object)
    /// R holders have no copy of the key, so it does not exist.
    case absent
    /// The write was acknowledged, with this dot and, if requested, the object as its coordinator has it.
    case written(dot: Dot, object: Object?)
    /// The request failed.
    case failed(RequestFailure)
}

/// The reason why a request failed, and what is known about its effect.
public enum RequestFailure: Error, Hashable, Sendable {
    /// Whether a failed write may have been applied.
    public enum Outcome: UInt8, Hashable, Sendable {
        /// The write was not applied, and will not be.
        case notApplied
        /// The write may have been applied, or may still be.
        case unknown
    }

    /// Too few replicas can be reached: how many are needed, how many are available, and which are missing. If the
    /// outcome is unknown, the available ones are those that have acknowledged the write.
    case unavailable(required: Int, available: Int, missing: [MissingMember], outcome: Outcome)
    /// The deadline passed: how many answers are needed, how many have arrived, and which members have not answered.
    case timeout(required: Int, available: Int, missing: [MissingMember] = [], outcome: Outcome)
    /// The request requires more replicas than a key has in this cluster, so it can never succeed.
    case unattainable(QuorumParameter, required: Int, replicas: Int)
    /// The node is overloaded: try again after this many milliseconds.
    case busy(retryAfterMilliseconds: Int)
    /// The key or value exceeds this limit in bytes.
    case tooLarge(limit: Int)
    /// The write would leave more siblings than this limit: read, merge, and write with the context of the read.
    case tooManySiblings(limit: Int)
    /// The precondition is not met at the coordinating owner.
    case preconditionFailed
    /// The request has an invalid value.
    case invalid(String)
    /// The node's storage rejected the request: it is read-only, or its disk has failed.
    case storage(String, outcome: Outcome)

    /// What is known about the write's effect.
    public var outcome: Outcome {
        switch self {
        case .unavailable(_, _, _, let outcome), .timeout(_, _, _, let outcome), .storage(_, let outcome): outcome
        case .unattainable, .busy, .tooLarge, .tooManySiblings, .preconditionFailed, .invalid: .notApplied
        }
    }
}

extension RequestFailure: CustomStringConvertible {
    /// What happened, why, and what to do, in one or two sentences.
    public var description: String {
        switch self {
        case .unavailable(let required, let available, let missing, let outcome):
            Wording.count(required, "replica is", "replicas are")
                + " needed and "
                + (outcome == .notApplied
                    ? "\(available) can be reached" : Wording.count(available, "has", "have") + " confirmed the write")
                + Self.list(missing) + Self.sentence(outcome)
        case .timeout(let required, let available, _, let outcome) where required > 0 && available >= required:
            "the deadline passed while the node was working on the key" + Self.sentence(outcome)
        case .timeout(let required, let available, let missing, let outcome):
            "the deadline passed: " + Wording.count(required, "answer is", "answers are") + " needed and "
                + Wording.count(available, "has", "have") + " arrived" + Self.list(missing) + Self.sentence(outcome)
        case .unattainable(.dw, let required, replicas: 0):
            "dw=\(required) can never be met: this cluster acknowledges writes before they are on disk (--durability)"
        case .unattainable(let parameter, let required, let replicas):
            "\(parameter)=\(required) can never be met: a key has " + Wording.count(replicas, "replica")
                + " in this cluster"
        case .busy(let milliseconds):
            "the node is overloaded; try again in \(milliseconds) ms"
        case .tooLarge(let limit):
            "larger than the limit of \(limit) bytes"
        case .tooManySiblings(let limit):
            "the write would leave more than \(limit) siblings; read the key, merge, and write with the read's context"
        case .preconditionFailed:
            "the precondition failed: the key has changed, already exists, or does not exist"
        case .invalid(let what):
            what
        case .storage(let what, let outcome):
            "storage: \(what)" + Self.sentence(outcome)
        }
    }

    private static func list(_ missing: [MissingMember]) -> String {
        missing.isEmpty ? "" : "; missing: " + missing.map(\.description).joined(separator: ", ")
    }

    private static func sentence(_ outcome: Outcome) -> String {
        switch outcome {
        // This includes every read; a client that writes can check the outcome.
        case .notApplied: ""
        case .unknown: "; a write may or may not have taken effect"
        }
    }
}
