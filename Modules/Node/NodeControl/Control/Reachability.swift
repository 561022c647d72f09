import Gossip
import StateMachines

/// Decides which members can be reached.
///
/// This node's own connection to a member decides, because requests use connections too. The gossip protocol decides
/// only if there has been no connection yet:
///
/// ```
///          opened                 opened
///   none ─────────► reachable ◄────────────────────────────────────┐
///     │                 │ lost                                     │
///     │                 ▼                                          │
///     └───lost───► reachable for a moment ──time is up, or ──► unreachable
///                       │ opened            gossip suspects the member
///                       └────────► reachable
/// ```
/// - An open connection makes a member reachable, even if the gossip protocol reports the opposite, because UDP may be
///   blocked.
/// - A lost connection may reopen at once, so the member stays reachable for a moment.
/// - Without any connection so far, a member is reachable unless the gossip protocol reports that it is unreachable or
///   has left.
struct Reachability {
    private enum Connection {
        case open
        case lost(since: Instant)
    }

    /// The members that cannot be reached.
    private(set) var unreachable: Set<NodeID> = []
    /// The state of the connection to each member to which there was one, or an attempt at one.
    private var connections: [NodeID: Connection] = [:]
    /// How long a lost connection may take to reopen before its member counts as unreachable, in nanoseconds.
    private let reconnectTime: Int64
    /// When the time of the next lost connection is up.
    private(set) var nextDeadline: Instant?

    init(reconnectTime: Duration) {
        self.reconnectTime = reconnectTime.nanoseconds
    }

    /// Returns when the connection to a member was lost, or `nil` if it is not lost.
    func lostSince(_ node: NodeID) -> Instant? {
        if case .lost(let since) = connections[node] { since } else { nil }
    }

    /// Whether the connection to a member is open.
    func isOpen(_ node: NodeID) -> Bool {
        if case .open = connections[node] { true } else { false }
    }

    /// Whether there was a connection to a member, or an attempt at one.
    func wasTried(_ node: NodeID) -> Bool {
        connections[node] != nil
    }

    /// Notes that the connection to a member is open, or that the member has answered.
    mutating func opened(_ node: NodeID) {
        connections[node] = .open
    }

    /// Notes that the connection to a member was lost, or could not be opened. Further failures do not extend the time.
    mutating func lost(_ node: NodeID, at now: Instant) {
        guard lostSince(node) == nil else { return }
        connections[node] = .lost(since: now)
        let deadline = now.advanced(byNanoseconds: reconnectTime)
        nextDeadline = min(nextDeadline ?? deadline, deadline)
    }

    /// Forgets all nodes that are not members.
    mutating func keep(where isMember: (NodeID) -> Bool) {
        connections = connections.filter { isMember($0.key) }
        unreachable = unreachable.filter(isMember)
    }

    /// Decides again whether a member can be reached, and returns whether that has changed. `status` is the member's
    /// status in the gossip protocol.
    mutating func review(_ node: NodeID, status: GossipMember.Status?, at now: Instant) -> Bool {
        let isReachable =
            switch connections[node] {
            case .open: true
            case .lost(let since): (status ?? .alive) == .alive && since.nanoseconds(to: now) < reconnectTime
            case nil: status != .unreachable && status != .left
            }
        return isReachable ? unreachable.remove(node) != nil : unreachable.insert(node).inserted
    }

    /// Marks the members as unreachable whose lost connections have not reopened in time. Returns whether there are
    /// any.
    mutating func expire(at now: Instant) -> Bool {
        guard let deadline = nextDeadline, deadline <= now else { return false }
        nextDeadline = nil
        var hasChanged = false
        // The order does not matter: the result is a set and the earliest deadline.
        for (node, connection) in connections {
            guard case .lost(let since) = connection, !unreachable.contains(node) else { continue }
            let end = since.advanced(byNanoseconds: reconnectTime)
            if end <= now {
                unreachable.insert(node)
                hasChanged = true
            } else {
                nextDeadline = min(nextDeadline ?? end, end)
            }
        }
        return hasChanged
    }
}
