import StateMachines

/// Remembers that a former member is still handing over its copies, so that reaping can wait for it.
///
/// Rounds do not poll such a node. If they went on, it would fall behind, and would have to quarantine the writes that
/// only it has. Safety does not depend on this.
struct HandoverWatch {
    /// How long a former member may be silent before reaping goes on without it.
    private static let silenceLimit = Duration.seconds(10)

    private var last: (member: NodeID, until: Instant)?

    /// A former member that is handing over, if there is one.
    var member: NodeID? { last?.member }

    /// Notes that a former member has connected, or has offered or delivered copies.
    mutating func heard(_ member: NodeID, at now: Instant) {
        last = (member, now.advanced(by: Self.silenceLimit))
    }

    /// Forgets a member that has been silent for long enough.
    mutating func expire(at now: Instant) {
        if let last, last.until <= now { self.last = nil }
    }
}
