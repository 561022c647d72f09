import KeyQueries
import NodeRequests
import Ring
import StateMachines

/// Follows the log of each member with one open question, for all consumers that wait at this node.
struct MemberTails {
    private struct Tail {
        let member: NodeID
        /// The position up to which every key was passed on; `nil` until the member answers, and after a failure.
        var position: LogPosition?
        /// The time of the next question, or `nil` while one is open.
        var nextAsk: Instant?
        var serial: UInt64 = 0
    }

    /// The pause after an answer, in which a busy member collects keys for the next one.
    private static let pace: Duration = .milliseconds(2)
    private static let retryDelay: Duration = .milliseconds(500)
    /// How long the tails are kept without a consumer, so that the next request finds them.
    private static let lingerTime: Duration = .seconds(30)

    /// In the order of the members; empty while no consumer needs them.
    private var tails: [Tail] = []
    private var lastSerial: UInt64 = 0
    private var lastNeed: Instant = .zero

    var nextDeadline: Instant? { tails.lazy.compactMap(\.nextAsk).min() }

    /// Whether the logs of a majority of the members are followed.
    var hasMajority: Bool { 2 * tails.count { $0.position != nil } > tails.count }

    /// Returns how far a member's log has been followed, if it is.
    func position(of member: UInt64) -> LogPosition? {
        tails.first { ChangeCursor.tag(of: $0.member) == member }?.position
    }

    /// Begins to follow the members, unless it does already.
    mutating func need(in view: ClusterView, at now: Instant) {
        lastNeed = now
        if tails.isEmpty { tails = view.ring.members.map { Tail(member: $0.id, nextAsk: now) } }
    }

    /// Follows the members of a new view.
    mutating func adopt(_ view: ClusterView, at now: Instant) {
        guard !tails.isEmpty else { return }
        tails = view.ring.members.map { member in
            tails.first { $0.member == member.id && view.isReachable(member.id) }
                ?? Tail(member: member.id, nextAsk: now)
        }
    }

    /// Returns the questions that are due. Gives the tails up if they have not been needed for some time.
    mutating func ask(
        in view: ClusterView, isNeeded: Bool, at now: Instant
    ) -> [(member: NodeID, after: LogPosition?, serial: UInt64)] {
        guard let deadline = nextDeadline, deadline <= now else { return [] }
        if isNeeded { lastNeed = now } else if lastNeed.advanced(by: Self.lingerTime) <= now { tails = [] }
        return tails.indices.compactMap { index in
            guard let due = tails[index].nextAsk, due <= now else { return nil }
            guard view.isReachable(tails[index].member) else {
                tails[index].nextAsk = now.advanced(by: Self.retryDelay)
                return nil
            }
            lastSerial += 1
            (tails[index].nextAsk, tails[index].serial) = (nil, lastSerial)
            return (tails[index].member, tails[index].position, lastSerial)
        }
    }

    func isOpen(_ serial: UInt64) -> Bool { tails.contains { $0.serial == serial && $0.nextAsk == nil } }

    /// Ends a question, with the position of its answer or `nil` for a failure. Returns whether there was a position.
    @discardableResult
    mutating func finish(_ serial: UInt64, at position: LogPosition?, now: Instant) -> Bool {
        guard let index = tails.firstIndex(where: { $0.serial == serial }) else { return false }
        tails[index].nextAsk = now.advanced(by: position == nil ? Self.retryDelay : Self.pace)
        return exchange(&tails[index].position, with: position) != nil
    }
}
