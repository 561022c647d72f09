import NIOCore
import RPCFraming
import StateMachines

/// The calls of one connection of an ``RPCServer``, until their replies are sent. It is only used on that connection's
/// event loop.
///
/// While it is full, it reads nothing, and so does not hear that a caller gives up. That is why each call also comes
/// with its time limit.
final class ServedCalls: RPCConnectionDelegate {
    private struct Call {
        let id: UInt64
        /// Of the request, and of the reply once there is one.
        var byteCount: Int
        let task: Task<Void, Never>
        var deadline: NIODeadline?
        var isAbandoned: Bool = false
    }

    private struct Reply {
        let number: UInt64
        let flags: FrameFlags
        let payload: ByteBuffer
    }

    private static let callLimit: Int = 1024
    private static let byteLimit: Int = 32 << 20
    /// The interval at which deadlines are checked. A timer for each call would cost more than the call.
    private static let sweepInterval: TimeAmount = .milliseconds(100)

    private let connection: RPCConnection
    private let load: ServerLoad
    private let handler: RPCServer.Handler
    /// By numbers of our own, because a client may repeat an ID.
    private var calls: [UInt64: Call] = [:]
    private var numbers: [UInt64: UInt64] = [:]
    private var lastNumber: UInt64 = 0
    private var byteCount: Int = 0
    /// The replies for which the connection has had no room.
    private var replies: CircularBuffer<Reply> = CircularBuffer()
    private var nextLimit: (id: UInt64, deadline: NIODeadline)?
    private var isSweepDue: Bool = false

    init(over connection: RPCConnection, within load: ServerLoad, handler: @escaping RPCServer.Handler) {
        self.connection = connection
        self.load = load
        self.handler = handler
    }

    func connection(_ connection: RPCConnection, received frame: Frame) {
        switch frame.kind {
        case .application: begin(frame)
        case .timeLimit: limit(frame.requestID, toMilliseconds: frame.payload.peekInteger() ?? 0)
        default: refuse(frame.requestID, "this is not a Toystore node")
        }
    }

    func connection(_ connection: RPCConnection, writabilityChanged isWritable: Bool) { sendReplies() }

    func connectionClosed(_ connection: RPCConnection, reason: ConnectionCloseReason) {
        for number in calls.keys { abandon(number) }
        sendReplies()
    }

    private func limit(_ id: UInt64, toMilliseconds milliseconds: UInt64) {
        if milliseconds > 0 {
            nextLimit = (id, connection.eventLoop.now + .milliseconds(Int64(min(milliseconds, 1 << 40))))
        } else if let number = numbers[id] {
            abandon(number)
        }
    }

    private func begin(_ frame: Frame) {
        let request: ByteBuffer = frame.payload
        let deadline: NIODeadline? = nextLimit.take().flatMap { $0.id == frame.requestID ? $0.deadline : nil }
        guard load.begin(byteCount: request.readableBytes) else {
            return refuse(frame.requestID, "the server is closing, and has not run the call")
        }
        lastNumber += 1
        let bound = NIOLoopBound(self, eventLoop: connection.eventLoop)
        let task: Task<Void, Never> = Task { [handler, number = lastNumber] in
            let reply: Reply
            do { reply = Reply(number: number, flags: .reply, payload: try await handler(request)) } catch {
                reply = ServedCalls.failure(of: number, "\(error)")
            }
            bound.eventLoop.execute { bound.value.finish(with: reply) }
        }
        calls[lastNumber] = Call(id: frame.requestID, byteCount: request.readableBytes, task: task, deadline: deadline)
        numbers[frame.requestID] = lastNumber
        byteCount += request.readableBytes
        if deadline != nil { sweepLater() }
        regulateInput()
    }

    private func finish(with reply: Reply) {
        calls[reply.number]?.byteCount += reply.payload.readableBytes
        byteCount += reply.payload.readableBytes
        load.grow(by: reply.payload.readableBytes)
        replies.append(reply)
        sendReplies()
    }

    private func abandon(_ number: UInt64) {
        calls[number]?.task.cancel()
        calls[number]?.isAbandoned = true
        calls[number]?.deadline = nil
    }

    private func sweepLater() {
        guard !exchange(&isSweepDue, with: true) else { return }
        connection.eventLoop.assumeIsolated().scheduleTask(in: Self.sweepInterval) { [self] in
            isSweepDue = false
            let now: NIODeadline = connection.eventLoop.now
            for (number, call) in calls {
                guard let deadline = call.deadline else { continue }
                if deadline <= now { abandon(number) } else { sweepLater() }
            }
            sendReplies()
        }
    }

    private func sendReplies() {
        while let reply = replies.first, let call = calls[reply.number] {
            let outcome: SendOutcome =
                call.isAbandoned
                ? .closed
                : connection.send(kind: .application, flags: reply.flags, requestID: call.id, payload: reply.payload)
            if outcome == .queued || outcome == .closed {
                replies.removeFirst()
                end(reply.number, call)
            } else if outcome != .busy || connection.queuedByteCount == 0 {
                let limit: Int = connection.configuration.outboundByteLimit - FrameHeader.overhead
                replies[replies.startIndex] = Self.failure(
                    of: reply.number, "the reply is over the limit of \(limit) bytes, but the call has run")
            } else if connection.isWritable {
                connection.flush()
                guard connection.queuedByteCount == 0 else { break }
            } else {
                break
            }
        }
        connection.flush()
        regulateInput()
    }

    private func end(_ number: UInt64, _ call: Call) {
        calls[number] = nil
        if numbers[call.id] == number { numbers[call.id] = nil }
        byteCount -= call.byteCount
        load.end(byteCount: call.byteCount)
    }

    /// Holds the input only while a call is in progress, whose end calls this again.
    private func regulateInput() {
        let isFull: Bool = calls.count >= Self.callLimit || byteCount >= Self.byteLimit || !replies.isEmpty
        if isFull || !calls.isEmpty && load.isFull { connection.holdInput() } else { connection.releaseInput() }
    }

    private func refuse(_ id: UInt64, _ reason: String) {
        let outcome: SendOutcome = connection.send(
            kind: .application, flags: [.reply, .failure], requestID: id, payload: ByteBuffer(string: reason))
        // If even a refusal has no room, the caller does not read. It must not wait for this reply.
        if outcome == .busy { connection.close(awaitsRemote: true) }
    }

    private static func failure(of number: UInt64, _ text: String) -> Reply {
        let payload: ByteBuffer = ByteBuffer(string: String(text.unicodeScalars.prefix(4096)))
        return Reply(number: number, flags: [.reply, .failure], payload: payload)
    }
}
