import StateMachines

/// The reason why a request failed, and what is known about its effect.
///
/// Later releases can add cases, so give a `switch` over it a `default`.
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
    /// The condition is not met, or an atomic operation has found nothing to change.
    case preconditionFailed
    /// The request has an invalid value.
    case invalid(String)
    /// The node's storage rejected the request: it is read-only, or its disk has failed.
    case storage(String, outcome: Outcome)
    /// The caller's token does not allow the request, or is not valid any more, for this reason.
    case denied(String)
    /// An atomic operation would set an expiry while the members' clocks disagree.
    case timeIsDisputed
    /// An atomic operation needs the bytes of a value, but the key has a collection of the Redis port.
    case valueIsStructured
    /// A full disk or the memory limit has stopped a write of an atomic database or a table. For plain keys, that is
    /// ``storage(_:outcome:)``.
    case full(String, outcome: Outcome)

    /// What is known about the write's effect.
    public var outcome: Outcome {
        switch self {
        case .unavailable(_, _, _, let outcome), .timeout(_, _, _, let outcome), .storage(_, let outcome),
            .full(_, let outcome):
            outcome
        case .unattainable, .busy, .tooLarge, .tooManySiblings, .preconditionFailed, .invalid, .denied,
            .timeIsDisputed, .valueIsStructured:
            .notApplied
        }
    }

    /// Whether the case is ``denied(_:)``.
    public var isDenied: Bool {
        if case .denied = self { true } else { false }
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
        case .storage(let what, let outcome), .full(let what, let outcome):
            "storage: \(what)" + Self.sentence(outcome)
        // These texts also travel on the wire, and clients of release 0.8 recognize the failures by them.
        case .denied(let reason):
            "denied: " + reason
        case .timeIsDisputed:
            "no expiry can be set, because the members' clocks disagree and too few can be compared: correct the "
                + "wrong clock, or start the members that are down (toystore status names them)"
        case .valueIsStructured:
            "the value is a collection of the Redis port"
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
