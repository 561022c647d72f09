import StateMachines
import Synchronization

/// A limit on the open connections of clients, over all listeners of a process.
///
/// Beyond the limit, a new connection replaces the one that has been idle longest. If all are busy, a few more are
/// admitted for one short response, such as a health check or an error. Beyond those, connections are rejected.
///
/// Thread-safe. It takes a lock when a connection opens or ends, never for a request.
public final class ConnectionBudget: Sendable {
    /// The result of admitting a connection.
    package enum Admission: Sendable {
        /// The connection is admitted without restriction.
        case admitted(ConnectionPlace)
        /// All others are busy: the connection gets one short response and must then be closed.
        case restricted(ConnectionPlace)
        /// The connection must be closed at once, because the reserve for short responses is in use too.
        case refused
    }

    /// The number of connections that are admitted without restriction.
    public let limit: Int
    /// The number of further connections that are admitted for one short response.
    public let reserve: Int
    /// The response bytes that clients have not read.
    package let unreadAnswers: UnreadAnswers

    fileprivate struct State: Sendable {
        var places: [ObjectIdentifier: ConnectionPlace] = [:]
        /// The connections that had been idle longest at the last scan, the longest last.
        var candidates: [(place: ConnectionPlace, since: Int64)] = []
    }

    private let state = Mutex(State())

    /// Creates a budget of `limit` connections, `reserve` more that get one short response, and `unreadByteLimit` bytes
    /// of responses that clients have not read.
    public init(limit: Int, reserve: Int = 32, unreadByteLimit: Int = 128 << 20) {
        unreadAnswers = UnreadAnswers(limit: unreadByteLimit)
        self.limit = max(1, limit)
        self.reserve = max(0, reserve)
    }

    /// The number of open connections.
    public var count: Int { state.withLock { $0.places.count } }

    /// Admits a connection, which counts as idle from `now` on. `close` must close it; it is called on any thread, at
    /// most once, and only while the connection is idle.
    package func admit(at now: Instant, close: @escaping @Sendable () -> Void) -> Admission {
        let place = ConnectionPlace(idleSince: now, close: close)
        let (admission, displaced) = state.withLock { state -> (Admission, ConnectionPlace?) in
            var displaced: ConnectionPlace?
            if state.places.count >= limit {
                displaced = state.displaceLongestIdle()
            }
            guard state.places.count < limit + reserve else { return (.refused, displaced) }
            let isRestricted = state.places.count >= limit
            state.places[ObjectIdentifier(place)] = place
            return (isRestricted ? .restricted(place) : .admitted(place), displaced)
        }
        displaced?.close()
        return admission
    }

    /// Releases the place of a connection that has ended. A second call does nothing.
    package func leave(_ place: ConnectionPlace) {
        state.withLock { _ = $0.places.removeValue(forKey: ObjectIdentifier(place)) }
    }
}

extension ConnectionBudget.State {
    /// Removes the connection that has been idle longest, and returns it; `nil` if none is idle.
    ///
    /// Scanning all connections takes time in proportion to their number, so each scan collects many candidates.
    fileprivate mutating func displaceLongestIdle() -> ConnectionPlace? {
        while true {
            while let (place, since) = candidates.popLast() {
                let identifier = ObjectIdentifier(place)
                guard places[identifier] != nil, place.displace(idleSince: since) else { continue }
                places[identifier] = nil
                return place
            }
            // The order of the dictionary does not matter, because the candidates are sorted by time.
            candidates = places.values.compactMap { place in place.idleSince.map { (place, $0) } }
            guard !candidates.isEmpty else { return nil }
            candidates.sort { $0.since > $1.since }
            candidates.removeFirst(candidates.count - max(1, candidates.count / 8))
        }
    }
}
