import NIOCore
import RPC
import RPCFraming
import StateMachines
import Synchronization

/// The single connection to a node: opened on first use, shared by all requests, and reopened after it was lost.
package final class NodeLink: Sendable {
    /// A connection to send a request on.
    package struct OpenConnection: Sendable {
        package let connection: RPCClientConnection
        /// Whether it was open already. If so, it may have ended without this end having noticed.
        package let isReused: Bool
        /// The features that both ends support.
        let features: ProtocolFeatures
    }

    /// Why there is no connection.
    package enum Failure: Error {
        /// The attempt failed, for this reason; `nil` if it took longer than the caller waits.
        case notConnected(ConnectionCloseReason?)
        case cancelled
        case closed
    }

    /// Runs before each attempt to connect, and throws if the attempt must not be made.
    package typealias Preparation = @Sendable () async throws(ConnectionCloseReason) -> Void

    private typealias Waiter = CheckedContinuation<Result<OpenConnection, Failure>, Never>

    private enum Phase {
        case idle
        case connecting
        case open(RPCClientConnection)
        case closed
    }

    private struct State {
        var phase = Phase.idle
        /// The features of the open connection.
        var features: ProtocolFeatures = []
        var waiters: [UInt64: Waiter] = [:]
        var nextWaiter: UInt64 = 0
    }

    let endpoint: Endpoint
    /// Queues requests for which the connection has no room.
    let turnstile: Turnstile
    private let member: NodeID?
    private let dialer: PeerDialer
    private let prepare: Preparation?
    private let eventLoop: any EventLoop
    let configuration: ClientConfiguration
    private let state = Mutex(State())

    /// Creates a link. With a `member`, another node at the address counts as unreachable.
    package init(
        to endpoint: Endpoint, expecting member: NodeID? = nil, with dialer: PeerDialer, on eventLoop: any EventLoop,
        configuration: ClientConfiguration, prepare: Preparation? = nil
    ) {
        self.endpoint = endpoint
        self.prepare = prepare
        self.member = member
        // A request's bytes count until its response arrives, so half of the connection's limit never fills its queue.
        turnstile = Turnstile(
            requestLimit: configuration.requestLimit, byteLimit: configuration.connection.outboundByteLimit / 2,
            waitingLimit: configuration.waitingLimit, on: eventLoop)
        self.dialer = dialer
        self.eventLoop = eventLoop
        self.configuration = configuration
    }

    /// Returns the connection once it is open. An attempt that takes longer than `limit` continues for later requests.
    package func connection(within limit: Duration) async -> Result<OpenConnection, Failure> {
        let (id, ready) = state.withLock { state -> (UInt64, Result<OpenConnection, Failure>?) in
            state.nextWaiter += 1
            return switch state.phase {
            case .open(let connection):
                (0, .success(OpenConnection(connection: connection, isReused: true, features: state.features)))
            case .closed: (0, .failure(.closed))
            case .idle, .connecting: (state.nextWaiter, nil)
            }
        }
        if let ready { return ready }
        return await withTaskCancellationHandler {
            var timer: Scheduled<Void>?
            defer { timer?.cancel() }
            return await withCheckedContinuation { waiter in
                wait(waiter, as: id)
                // A timer that fires before this point would find no waiter to resume.
                timer = eventLoop.scheduleTask(in: TimeAmount(limit)) { self.resume(id, .failure(.notConnected(nil))) }
                // An earlier cancellation found none either.
                if Task.isCancelled {
                    resume(id, .failure(.cancelled))
                }
            }
        } onCancel: {
            resume(id, .failure(.cancelled))
        }
    }

    /// Forgets a connection that has ended, so that the next request opens another.
    package func discard(_ ended: RPCClientConnection) {
        state.withLock { state in
            if case .open(let connection) = state.phase, connection === ended {
                state.phase = .idle
            }
        }
    }

    /// Closes the connection, and returns when it has ended. Requests that wait for a connection fail. An attempt in
    /// progress runs to its end, and its connection is closed.
    package func close() async {
        let (phase, waiters) = state.withLock { state in
            defer {
                state.phase = .closed
                state.waiters = [:]
            }
            return (state.phase, state.waiters)
        }
        for waiter in waiters.values {
            waiter.resume(returning: .failure(.closed))
        }
        if case .open(let connection) = phase {
            await connection.close()
        }
    }

    private func wait(_ waiter: Waiter, as id: UInt64) {
        let ready = state.withLock { state -> Result<OpenConnection, Failure>? in
            switch state.phase {
            case .open(let connection):
                return .success(OpenConnection(connection: connection, isReused: true, features: state.features))
            case .closed:
                return .failure(.closed)
            case .idle:
                state.phase = .connecting
                Task { await self.connect() }
            case .connecting:
                break
            }
            state.waiters[id] = waiter
            return nil
        }
        if let ready {
            waiter.resume(returning: ready)
        }
    }

    /// Resumes a waiter with its result, unless it has been resumed already.
    private func resume(_ id: UInt64, _ result: Result<OpenConnection, Failure>) {
        state.withLock { $0.waiters.removeValue(forKey: id) }?.resume(returning: result)
    }

    private func connect() async {
        let result: Result<RPCClientConnection, Failure>
        do throws(RPCFailure) {
            do throws(ConnectionCloseReason) {
                try await prepare?()
            } catch {
                throw .notConnected(error)
            }
            result = .success(
                try await RPCClientConnection.connect(
                    to: endpoint, with: dialer, expecting: member, on: eventLoop, callLimit: configuration.requestLimit)
            )
        } catch .notConnected(let reason), .connectionLost(let reason) {
            result = .failure(.notConnected(reason))
        } catch {
            result = .failure(.notConnected(.transport(error.description)))
        }
        let features: ProtocolFeatures = (try? await result.get().remote())?.features ?? []
        let (waiters, isClosed) = state.withLock { state -> ([UInt64: Waiter], Bool) in
            if case .closed = state.phase { return ([:], true) }
            state.features = features
            state.phase =
                switch result {
                case .success(let connection): .open(connection)
                case .failure: .idle
                }
            defer { state.waiters = [:] }
            return (state.waiters, false)
        }
        if isClosed, case .success(let connection) = result {
            await connection.close()
        }
        for waiter in waiters.values {
            waiter.resume(returning: result.map { OpenConnection(connection: $0, isReused: false, features: features) })
        }
    }
}
