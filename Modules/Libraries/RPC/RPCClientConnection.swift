import ConnectionAdmission
import NIOCore
import RPCFraming
import StateMachines
import Synchronization

/// A connection for `async` callers: many concurrent calls, each with its deadline.
///
/// Used by the client library and the command line. Each call hops to the event loop and back, so hot paths inside a
/// node use ``RPCConnection`` instead. The event loop must outlive the last call, and the owner must call ``close()``.
public final class RPCClientConnection: Sendable {
    /// The event loop of the connection.
    public let eventLoop: any EventLoop
    private let table: NIOLoopBound<CallTable>
    private let connection: NIOLoopBound<RPCConnection>

    private init(
        eventLoop: any EventLoop, table: NIOLoopBound<CallTable>, connection: NIOLoopBound<RPCConnection>
    ) {
        self.eventLoop = eventLoop
        self.table = table
        self.connection = connection
    }

    /// Connects and performs the handshake. At most `callLimit` calls are in flight at a time.
    ///
    /// Throws `notConnected` with the reason, at the latest after the connect timeout and the handshake timeout, and
    /// at once if the task is cancelled.
    public static func connect(
        to endpoint: Endpoint, with dialer: PeerDialer, expecting nodeID: NodeID? = nil, on eventLoop: any EventLoop,
        callLimit: Int = 1024
    ) async throws(RPCFailure) -> RPCClientConnection {
        let opening = eventLoop.makePromise(of: Void.self)
        do {
            let client = try await eventLoop.submit {
                let table = CallTable(on: eventLoop, callLimit: callLimit, opening: opening)
                let connection = RPCConnection.connect(
                    to: endpoint, with: dialer, expecting: nodeID, on: eventLoop, delegate: table)
                table.use(connection)
                return RPCClientConnection(
                    eventLoop: eventLoop, table: NIOLoopBound(table, eventLoop: eventLoop),
                    connection: NIOLoopBound(connection, eventLoop: eventLoop))
            }.get()
            try await withTaskCancellationHandler {
                try await opening.futureResult.get()
            } onCancel: {
                eventLoop.execute { client.table.value.cancelOpening() }
            }
            return client
        } catch let reason as ConnectionCloseReason {
            throw .notConnected(reason)
        } catch {
            opening.fail(error)
            throw .notConnected(ConnectionCloseReason(of: error))
        }
    }

    /// Sends a request and returns the reply: a frame with the `reply` flag. If it has the `failure` flag as well, the
    /// caller decodes the failure.
    ///
    /// Returns or throws within `timeout`. The late reply to an abandoned call is dropped.
    public func call(
        _ kind: FrameKind, payload: ByteBuffer, timeout: Duration
    ) async throws(RPCFailure) -> Frame {
        let call = Call()
        let deadline = Instant(NIODeadline.now())
            .advanced(by: timeout)
        let result = await withTaskCancellationHandler {
            await withCheckedContinuation { (waiter: CallTable.Waiter) in
                eventLoop.execute {
                    self.table.value.begin(call, kind: kind, payload: payload, deadline: deadline, waiter)
                }
            }
        } onCancel: {
            eventLoop.execute {
                let slot: SlotID? = call.state.withLock { state in
                    guard case .waiting(let slot) = state else {
                        state = .cancelledBeforeStart
                        return nil
                    }
                    return slot
                }
                if let slot {
                    self.table.value.cancel(slot)
                }
            }
        }
        return try result.get()
    }

    /// Returns the remote end, or `nil` once the connection has ended.
    public func remote() async -> RemoteEnd? {
        try? await eventLoop.submit { self.connection.value.isOpen ? self.connection.value.remote : nil }.get()
    }

    /// Closes the connection, and returns when it has ended. Calls in flight fail with `connectionLost`.
    public func close() async {
        let promise = eventLoop.makePromise(of: Void.self)
        eventLoop.execute { self.table.value.close(promise) }
        // The promise never fails.
        try? await promise.futureResult.get()
    }
}
