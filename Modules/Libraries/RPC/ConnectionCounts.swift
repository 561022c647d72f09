import ConnectionAdmission
import StateMachines
import Synchronization

/// The connections of one listener, over all event loops: those in their handshake, and those that are open. Frames do
/// not touch them.
final class ConnectionCounts: Sendable {
    /// Only connections that wait for the remote end have places here, so the one that has waited longest makes room
    /// for a new one. Silent connections, however many, cannot keep others out.
    private let handshakes: ConnectionBudget
    private let connections = Atomic(0)
    private let connectionLimit: Int
    /// When to report that connections had to make room, and that some were rejected.
    let displacements = ReportPace()
    let rejections = ReportPace()
    /// The budget for clients; `nil` if only `connectionLimit` bounds them.
    let clients: ConnectionBudget?

    init(_ configuration: RPCConfiguration, clients: ConnectionBudget? = nil) {
        self.clients = clients
        handshakes = ConnectionBudget(limit: configuration.handshakingConnectionLimit, reserve: 0)
        connectionLimit = configuration.connectionLimit
    }

    /// Adds a new connection. If too many are in their handshake, the `close` of the one that has waited longest is
    /// called, on this thread. Returns `nil` if none can be closed.
    func handshakeBegan(at now: Instant, close: @escaping @Sendable () -> Void) -> ConnectionPlace? {
        guard case .admitted(let place) = handshakes.admit(at: now, close: close) else { return nil }
        return place
    }

    /// Removes a connection whose handshake has failed.
    func handshakeEnded(_ place: ConnectionPlace) {
        handshakes.leave(place)
    }

    /// Counts a finished handshake as an open connection. Returns `false` if too many connections are open, or this one
    /// has just made room for another: the handshake has failed.
    func handshakeBecameConnection(_ place: ConnectionPlace) -> Bool {
        guard place.becomeBusy() else { return false }
        guard connections.add(1, ordering: .relaxed).newValue <= connectionLimit else {
            connectionClosed()
            return false
        }
        handshakes.leave(place)
        return true
    }

    func connectionClosed() {
        connections.subtract(1, ordering: .relaxed)
    }
}

/// Decides which of many equal events to report: one a minute, because remote ends decide how many there are, and must
/// not fill the log.
final class ReportPace: Sendable {
    /// The time of the last report, in nanoseconds.
    private let last = Atomic(Int64.min)

    /// Returns whether to report an event at this time.
    func isDue(at now: Instant) -> Bool {
        let last = last.load(ordering: .relaxed)
        guard last == .min || Instant(nanoseconds: last).nanoseconds(to: now) >= 60_000_000_000 else { return false }
        // Another event loop may report one at the same time.
        return self.last.compareExchange(expected: last, desired: now.nanoseconds, ordering: .relaxed).exchanged
    }
}
