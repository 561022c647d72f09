import Causality
import PlantedBugs

/// Why a write cannot be atomic, although it has a condition or has asked for that.
package enum AtomicObstacle: Error, Equatable {
    /// The parameter names more than this majority of the owners.
    case quorum(QuorumParameter, majority: Int, owners: Int)
    /// An atomic write would replace values beyond the write's context.
    case context
}

/// The one policy of all interfaces for conditions: a write with one is atomic or is refused, unless its client asks
/// for a plain one.
extension PutRequest {
    /// Returns whether the write is to be sent as an atomic operation. Throws if it has to be, and cannot.
    ///
    /// - Parameters:
    ///   - wanted: Whether the write has to be atomic, or plain; `nil` if the client has not said so.
    ///   - owners: The number of the key's owners.
    package func isAtomic(wanted: Bool?, owners: Int) throws(AtomicObstacle) -> Bool {
        guard wanted ?? (precondition != .none && !PlantedBug.conditionIsPlain.isPlanted) else { return false }
        let majority: Int = QuorumSize.quorum.resolved(owners: owners)
        if let quorum = options.writeQuorums.first(where: { $0.size.resolved(owners: owners) > majority }) {
            throw .quorum(quorum.parameter, majority: majority, owners: owners)
        }
        // These conditions hold only if there is no value beyond the context.
        if case .seen(let seen) = seeing, precondition != .absent, precondition != .unchanged(since: seen) {
            throw .context
        }
        return true
    }
}

extension AtomicOperation.Condition {
    package init(_ precondition: Precondition) {
        self =
            switch precondition {
            case .none: .always
            case .absent: .absent
            case .present: .present
            case .unchanged(let context): .unchanged(since: context)
            }
    }
}

extension RequestOptions {
    /// The quorums of a write that the request names, except a local W, which an atomic write meets with its majority.
    package var writeQuorums: [(parameter: QuorumParameter, size: QuorumSize)] {
        [(QuorumParameter.w, writesLocally ? nil : write), (.pw, primaryWrite), (.dw, durableWrite)]
            .compactMap { parameter, size in size.map { (parameter, $0) } }
    }
}
