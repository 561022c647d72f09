import Coordinator
import NIOCore
import RPC
import RPCFraming
import StateMachines

/// One connection of a pass to a node, with many requests in flight. It reconnects when it is lost.
final class Lane: RPCConnectionDelegate {
    let endpoint: Endpoint
    private let pass: Pass
    private let queue: Int
    private let hello: Hello
    private var connection: RPCConnection?
    private var operations: [UInt64: Pass.Operation] = [:]
    private var lastRequest: UInt64 = 0
    private var isRetired = false

    /// Requests in flight.
    static let window = 16
    private static let reconnectDelay = TimeAmount.milliseconds(200)

    init(_ pass: Pass, to endpoint: Endpoint, queue: Int, as hello: Hello) {
        self.pass = pass
        self.endpoint = endpoint
        self.queue = queue
        self.hello = hello
    }

    func connect() {
        connection = RPCConnection.connect(
            to: endpoint, with: PeerDialer(as: hello), on: pass.eventLoop, delegate: self)
    }

    func close() {
        connection?.close()
        connection = nil
    }

    /// Sends no further requests, and closes the connection once those in flight are answered.
    func retire() {
        isRetired = true
        pump()
    }

    /// Sends as many requests as may be in flight.
    func pump() {
        if isRetired {
            if operations.isEmpty { close() }
            return
        }
        guard let connection, connection.isOpen else { return }
        while operations.count < Self.window, let operation = pass.next(in: queue, inFlight: operations.count) {
            let request = pass.request(for: operation)
            lastRequest += 1
            guard connection.send(kind: .request, requestID: lastRequest, { request.encode(into: &$0) }) == .queued
            else {
                pass.repeatLater(operation, in: queue, "the connection accepts no more requests")
                break
            }
            operations[lastRequest] = operation
        }
        connection.flush()
    }

    func connectionOpened(_ connection: RPCConnection) {
        pump()
    }

    func connection(_ connection: RPCConnection, received frame: Frame) {
        guard let operation = operations.removeValue(forKey: frame.requestID) else { return }
        var payload = frame.payload
        do throws(DecodingFailure) {
            let response: KeyResponse =
                frame.flags.contains(.failure)
                ? .failed(try RequestFailure(decoding: &payload)) : try KeyResponse(decoding: &payload)
            pass.handle(response, to: operation, in: queue)
        } catch {
            pass.repeatLater(operation, in: queue, "the response cannot be decoded: \(error)")
        }
    }

    func connectionReadComplete(_ connection: RPCConnection) {
        pump()
    }

    func connectionClosed(_ connection: RPCConnection, reason: ConnectionCloseReason) {
        self.connection = nil
        guard !pass.isFinished else { return }
        for (_, operation) in operations.sorted(by: { $0.key < $1.key }) {
            pass.repeatLater(operation, in: queue, "the connection to \(endpoint) was lost: \(reason)")
        }
        operations = [:]
        guard !isRetired else { return }
        pass.eventLoop.assumeIsolated().scheduleTask(in: Self.reconnectDelay) {
            guard !self.pass.isFinished, !self.isRetired else { return }
            self.connect()
        }
    }
}
