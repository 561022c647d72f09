import StateMachines

/// Remembers that a former member is still handing over its copies, so that reaping can wait for it.
///
/// Rounds do not poll such a node. If they went on, it would fall behind, and would have to quarantine the writes that
/// only it has. Safety does not depend on this.
struct HandoverWatch {
    /// How long a former member may be silent before reaping goes on without it.
    private static let silenceLimit = Duration.seconds(10)
    /// How long reaping waits for one former member at most. A node whose disk fails may never finish.
    private static let waitLimit = Duration.seconds(3600)

    private var last: (member: NodeID, until: Instant)?
    /// When the wait for each former member ends at the latest.
    private var deadlines: [NodeID: Instant] = [:]

    /// A former member that is handing over, if there is one.
    var member: NodeID? { last?.member }

    /// Notes that a former member has offered or delivered copies. Forgets those whose records were dropped.
    mutating func heard(_ member: NodeID, at now: Instant, isKnown: (NodeID) -> Bool) {
        if deadlines[member] == nil {
            deadlines = deadlines.filter { isKnown($0.key) }
            deadlines[member] = now.advanced(by: Self.waitLimit)
        }
        if now < deadlines[member] ?? now { last = (member, now.advanced(by: Self.silenceLimit)) }
    }

    /// Forgets a member that has been silent for long enough.
    mutating func expire(at now: Instant) {
        if let last, last.until <= now { self.last = nil }
    }
}
