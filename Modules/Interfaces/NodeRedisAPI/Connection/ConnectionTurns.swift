import NIOCore
import Synchronization

/// The connections of one event loop that have something to do. It is only used on that loop.
///
/// They go on together after the loop has read all its sockets, and then all of them write. One step for many
/// connections is faster than all steps for one: its code stays in the processor's caches, and no system call comes
/// between.
final class ConnectionTurns {
    /// The memory of the last series, for the next connection that collects one.
    var spareSeries: StepSeries?
    private let eventLoop: any EventLoop
    private var due: [RedisConnection] = []
    /// The memory of the previous turn.
    private var spare: [RedisConnection] = []

    fileprivate init(on eventLoop: any EventLoop) {
        self.eventLoop = eventLoop
    }

    /// Adds a connection that does not wait for its turn yet.
    func add(_ connection: RedisConnection) {
        if due.isEmpty { eventLoop.assumeIsolatedUnsafeUnchecked().execute { self.run() } }
        due.append(connection)
    }

    private func run() {
        var connections: [RedisConnection] = exchange(&due, with: exchange(&spare, with: []))
        for connection in connections { connection.advance() }
        let now: NIODeadline = eventLoop.now
        for connection in connections { connection.endTurn(at: now) }
        connections.removeAll(keepingCapacity: true)
        spare = connections
    }
}

/// The ``ConnectionTurns`` of each event loop.
final class TurnsByLoop: Sendable {
    private let turns: Mutex<[ObjectIdentifier: NIOLoopBound<ConnectionTurns>]> = Mutex([:])

    /// Returns those of the current event loop.
    func of(_ eventLoop: any EventLoop) -> ConnectionTurns {
        turns.withLock { turns in
            let own: NIOLoopBound<ConnectionTurns> =
                turns[ObjectIdentifier(eventLoop)] ?? NIOLoopBound(ConnectionTurns(on: eventLoop), eventLoop: eventLoop)
            turns[ObjectIdentifier(eventLoop)] = own
            return own
        }.value
    }
}
