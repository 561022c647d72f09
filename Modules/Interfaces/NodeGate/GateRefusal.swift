import Coordinator

/// Why the ``Gate`` has refused an operation. The operation has had no effect, and will have none.
package enum GateRefusal: Error, Hashable, Sendable {
    /// The node is stopping. Another one may serve the operation.
    case stopping
    /// The policy does not allow the operation, for this reason.
    case denied(String)
    /// The node cannot perform the operation, for this reason.
    case unsupported(String)
    /// The cluster follows the archive of another one.
    case standby
    /// The node stands in the place of a member whose data it lacks, as this sentence explains.
    case lacksData(String)

    package static let standbyReason: String =
        "this cluster is a standby, and does not serve data: use the primary cluster, or run toystore promote"

    /// The refusal for an interface that has no form of its own for it. Clients of all releases can decode it.
    package var failure: RequestFailure {
        switch self {
        case .stopping: .unavailable(required: 1, available: 0, missing: [], outcome: .notApplied)
        case .denied(let reason): .denied(reason)
        case .unsupported(let reason): .invalid(reason)
        case .standby: .invalid(Self.standbyReason)
        case .lacksData(let reason): .storage(reason, outcome: .notApplied)
        }
    }
}
