import Coordinator
import Logging
import NIOCore
import RPC
import RPCFraming
import StateMachines

/// One connection of the generator, with its requests in flight by request ID.
final class LoadConnection: RPCConnectionDelegate {
    struct InFlight {
        /// When the request was sent, or was due in an open loop.
        var start: Instant
        var request: LoadRequest
    }

    let endpoint: Endpoint
    /// The number of its writes in this phase that have failed, and may have been applied.
    var unknownCount = 0
    private(set) var hasEverOpened: Bool = false
    private let dialer: PeerDialer
    private let logger: Logger
    // The worker owns its connections, and outlives them.
    private unowned let worker: LoadWorker
    private var connection: RPCConnection?
    private var inFlight: SlotTable<InFlight>
    private var opening: EventLoopPromise<Void>?
    private var hasUnflushed = false
    private var isEnding = false

    /// The delay before a lost connection is reopened.
    private static let pause = TimeAmount.milliseconds(250)

    init(to endpoint: Endpoint, with dialer: PeerDialer, inFlightLimit: Int, worker: LoadWorker, logger: Logger) {
        self.endpoint = endpoint
        self.dialer = dialer
        self.worker = worker
        self.logger = logger
        inFlight = SlotTable(capacity: inFlightLimit)
    }

    var inFlightCount: Int { inFlight.count }

    var isOpen: Bool { connection?.isOpen == true }

    /// Whether the connection is open and no request is in flight.
    var isAnswered: Bool { isOpen && inFlight.count == 0 }

    /// Connects. `opening` succeeds when the handshake is done, and fails if the first attempt fails.
    func open(_ opening: EventLoopPromise<Void>? = nil) {
        self.opening = opening
        connection = RPCConnection.connect(to: endpoint, with: dialer, on: worker.eventLoop, delegate: self)
    }

    func close() {
        isEnding = true
        connection?.close()
    }

    var hasRoom: Bool { isOpen && !inFlight.isFull }

    /// Sends a request, whose latency counts from `start`. Returns `false` if there is no room.
    func send(_ request: LoadRequest, from start: Instant) -> Bool {
        guard let connection, hasRoom, let slot = inFlight.insert(InFlight(start: start, request: request))
        else { return false }
        let outcome = connection.send(kind: request.operation == .scan ? .keys : .request, requestID: slot.rawValue) {
            worker.requests.encode(request, into: &$0)
        }
        guard outcome == .queued else {
            inFlight.remove(slot)
            return false
        }
        hasUnflushed = true
        return true
    }

    func flush() {
        guard hasUnflushed else { return }
        hasUnflushed = false
        connection?.flush()
    }

    /// Gives up the requests in flight, and counts them as unanswered.
    func abandon() {
        end(all: .unanswered)
    }

    private func end(all failure: LoadFailureKind) {
        for slot in inFlight.ids {
            guard let request = inFlight.remove(slot) else { continue }
            worker.ended(request, .failed(failure, .unknown), on: self)
        }
    }

    // MARK: RPCConnectionDelegate

    func connectionOpened(_ connection: RPCConnection) {
        hasEverOpened = true
        opening?.succeed()
        opening = nil
        if connection.remote?.features.isDisjoint(with: [.readsLocally, .writesLocally]) == false {
            worker.hasLocalDefaults = true
        }
        worker.fill(self)
    }

    func connection(_ connection: RPCConnection, received frame: Frame) {
        guard frame.kind == .request || frame.kind == .keys,
            let request = inFlight.remove(SlotID(rawValue: frame.requestID))
        else {
            logger.warning("received a frame that is not a response to any request: kind \(frame.kind.rawValue)")
            return
        }
        worker.ended(request, LoadAnswer(frame), on: self)
        worker.fill(self)
    }

    func connectionReadComplete(_ connection: RPCConnection) {
        // The connection is flushed automatically after a read.
        hasUnflushed = false
        worker.readComplete()
    }

    func connection(_ connection: RPCConnection, writabilityChanged isWritable: Bool) {
        guard isWritable else { return }
        worker.fill(self)
        flush()
        worker.readComplete()
    }

    func connectionClosed(_ connection: RPCConnection, reason: ConnectionCloseReason) {
        self.connection = nil
        hasUnflushed = false
        end(all: .connectionLost)
        guard !isEnding else { return worker.readComplete() }
        if let opening {
            self.opening = nil
            opening.fail(LoadFailure.connect("\(endpoint): \(reason)"))
        } else {
            logger.notice("connection to \(endpoint) lost, reconnecting: \(reason)")
            worker.connectionLost()
        }
        worker.eventLoop.assumeIsolated().scheduleTask(in: Self.pause) {
            guard !self.isEnding else { return }
            self.open()
        }
        // With routes, this connection may have had all requests, so that no response would begin another.
        worker.fill(self)
        worker.readComplete()
    }
}
