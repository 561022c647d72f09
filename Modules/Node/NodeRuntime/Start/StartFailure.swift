import NodeControl

/// The reason why a node does not start, and what to do.
public enum StartFailure: Error, Hashable, Sendable {
    /// A port cannot be opened.
    case port(String)
    /// The data directory cannot be used.
    case dataDirectory(String)
    /// A seed belongs to another cluster than this node, or than the one it is to join.
    case wrongCluster(String)
    /// A setting is invalid.
    case configuration(String)
    /// The start was cancelled.
    case cancelled
}

extension StartFailure: CustomStringConvertible {
    /// One or two sentences.
    public var description: String {
        switch self {
        case .port(let text), .dataDirectory(let text), .wrongCluster(let text), .configuration(let text): text
        case .cancelled: "the start was cancelled"
        }
    }
}

extension StartFailure {
    /// Creates the failure for a start that ``NodeStart`` has rejected.
    init(_ refusal: StartRefusal) {
        let text = "\(refusal)"
        self =
            switch refusal {
            case .identityMissing, .membershipMissing, .storeMissing, .promised, .removed: .dataDirectory(text)
            case .otherClusterInDirectory, .otherPartitions, .otherReplicas, .otherHash, .foreignSeed, .seedsDisagree,
                .promisedToOthers:
                .wrongCluster(text)
            case .nameTaken, .lastCopies, .replacedMemberIsBack: .configuration(text)
            }
    }
}
