import ConnectionAdmission
import NIOCore
import NIOHTTP1
import StateMachines

/// One client connection, on its event loop: reads a request, has it served, writes the response, then reads the next.
/// The module's page describes the phases.
///
/// A request needs no task or actor. Responses that are made during one read share one write.
final class HTTPConnection {
    /// The size of a body that may stay in memory for as long as its response takes.
    private static let smallBodyBytes: Int = 64 << 10

    private let handler: any HTTPHandler
    let eventLoop: any EventLoop
    let client: ClientWatch
    let output: ResponseWriter
    private let server: HTTPServer
    /// `nil` unless the connection is open.
    private var queue: RequestQueue?

    private(set) var phase: Phase = .between
    /// The request that is being received or served, or the last one.
    var current: CurrentRequest = CurrentRequest()
    private(set) var body: IncomingBody
    private(set) var timer: PhaseTimer = PhaseTimer()
    /// Whether the client has ended its input. Requests that it has sent before may still be queued.
    private var inputIsClosed: Bool = false
    /// Whether no further request is accepted.
    private(set) var isStopping: Bool = false
    /// Why this end closes the connection.
    private var closeReason: CloseReason?

    init(of server: HTTPServer, handler: any HTTPHandler, account: ClientAccount, on eventLoop: any EventLoop) {
        self.server = server
        self.handler = handler
        self.eventLoop = eventLoop
        client = ClientWatch(account, of: server)
        output = ResponseWriter(to: client)
        body = IncomingBody(chargedTo: server.bodies)
    }

    func open(behind queue: RequestQueue, in context: ChannelHandlerContext) {
        self.queue = queue
        output.context = context
        client.watch(context.channel) { self.handle($0) }
        enter(.between)
        checkTime(after: server.limits.shortestTimeout)
        handler.handle(.opened(isRestricted: client.account.isRestricted))
    }

    private func enter(_ phase: Phase) {
        // A write may have closed the channel.
        guard self.phase != .closed else { return }
        self.phase = phase
        timer.since = eventLoop.now
    }

    // MARK: - Requests

    /// Whether new input belongs to a later request than the one that is being answered.
    var mustWait: Bool { current.isWhole && (phase == .serving || phase == .between && !client.isWritable) }

    /// Whether a body is not to be read yet.
    var awaitsRoom: Bool { current.awaitsRoom && phase == .receiving }

    func handle(_ input: Input) {
        switch (input, phase) {
        case (.head(let head), .between):
            begin(head)
        case (.body(let bytes), .receiving):
            if let fault = body.append(bytes) { refuse(fault) }
        case (.end, .receiving):
            current.isWhole = true
            guard let bytes = body.finish() else { return refuse(.brokenOff) }
            serve(bytes)
        case (.end, .between), (.end, .serving):
            current.isWhole = true
            settle()
        case (.body(let bytes), .lingering(let bytesLeft, let outputIsClosed)):
            handler.handle(.inputDiscarded)
            phase = .lingering(bytesLeft: bytesLeft - bytes.readableBytes, outputIsClosed: outputIsClosed)
            if bytesLeft <= bytes.readableBytes { close(.finished) }
        case (.head, _), (.body, _), (.end, _):
            // The rest of a body that is not needed, or input after the last request.
            handler.handle(.inputDiscarded)

        // Nothing can be read after malformed bytes or the end of the input, but the client may still read.
        case (.malformed(let error), .receiving):
            refuse(HTTPFault(error) ?? .brokenOff)
        case (.closed, .receiving):
            refuse(.brokenOff)
        case (.malformed(let error), .between) where current.isWhole:
            guard let fault = HTTPFault(error) else { return clientClosed() }
            guard takePlace() else { return }
            current = CurrentRequest()
            refuse(fault)
        case (.malformed, .between), (.malformed, .streaming):
            closeAfterAnswers()
        case (.closed, .between), (.closed, .streaming):
            clientClosed()
        case (.malformed, .serving), (.closed, .serving):
            current.closes = true
        case (.closed, .lingering):
            closeIfDone()
        case (.malformed, .lingering), (.malformed, .closed), (.closed, .closed):
            break
        }
    }

    /// Checks the head of a request, and begins to receive or serve the request.
    private func begin(_ head: HTTPHead) {
        guard takePlace() else { return }
        current = CurrentRequest(head)
        if isStopping || client.account.isRestricted { current.closes = true }
        handler.handle(.inputDiscarded)
        do throws(HTTPFault) {
            try head.check()
            switch handler.accept(head) {
            case .respond(let reply):
                leaveBody(of: head)
                answer(reply)
            case .serve:
                leaveBody(of: head)
                serve(ByteBuffer())
            case .receive(let limit):
                try receive(head, limit: limit)
            }
        } catch {
            leaveBody(of: head)
            answer(handler.reply(to: error, method: head.method))
        }
    }

    /// Marks the connection as busy. Returns `false` if its place was just given to another connection; then it closes.
    private func takePlace() -> Bool {
        if client.account.becomeBusy() { return true }
        close(.displaced)
        return false
    }

    /// Handles a body that will not be used: one that may be long ends the connection, a short one is skipped.
    private func leaveBody(of head: HTTPHead) {
        if head.mayHaveLongBody(limit: handler.skippedByteLimit) { current.closes = true }
    }

    private func receive(_ head: HTTPHead, limit: Int) throws(HTTPFault) {
        let length: Int? = try head.bodyLength(limit: limit)
        current.expectsContinue = head.expectsContinue
        switch length.map({ handler.room(forBodyOf: $0, with: Responder(self)) }) ?? .available {
        case .available:
            if current.expectsContinue { output.appendContinue() }
        case .awaited:
            current.awaitsRoom = true
        case .refused(let reply):
            leaveBody(of: head)
            return answer(reply)
        }
        body.begin(length: length, limit: limit)
        enter(.receiving)
    }

    func continueBody(unless refusal: HTTPReply?) {
        guard awaitsRoom else { return }
        current.awaitsRoom = false
        if let refusal {
            refuse(with: refusal)
        } else if current.expectsContinue {
            output.appendContinue()
        }
        queue?.goOn()
    }

    private func serve(_ body: ByteBuffer) {
        enter(.serving)
        handler.serve(body, with: Responder(self))
    }

    // MARK: - Responses

    private func refuse(_ fault: HTTPFault) {
        refuse(with: handler.reply(to: fault, method: current.method))
    }

    /// Responds before the request is complete. The connection ends after that, because the rest may still arrive.
    private func refuse(with reply: HTTPReply) {
        current.closes = true
        answer(reply)
    }

    func respond(with reply: consuming HTTPReply) {
        guard phase == .serving else { return }
        endWait()
        if current.hasSentPart {
            output.appendChunk(reply.body)
            if reply.status == .ok { output.appendLastChunk() } else { current.closes = true }
            finishAnswer(with: reply.status)
        } else {
            answer(reply)
        }
        queue?.goOn()
    }

    /// Appends a response to what the next flush writes.
    private func answer(_ reply: consuming HTTPReply) {
        guard phase != .closed else { return }
        appendHead(of: &reply)
        if !current.isHead, reply.isStream {
            output.appendChunk(reply.body)
            if !current.hasStream { output.appendLastChunk() }
        } else if !current.isHead, reply.status.mayHaveBody {
            output.append(reply.body)
        }
        finishAnswer(with: reply.status)
    }

    /// Appends the head of a response, with the fields that depend on the request and the connection.
    func appendHead(of reply: inout HTTPReply) {
        if current.closes || isStopping {
            reply.fields[.connection] = "close"
        } else if current.isOld {
            reply.fields[.connection] = "keep-alive"
        }
        let hasChunks: Bool = reply.isStream && !current.isOld
        if hasChunks { reply.fields[.transferEncoding] = "chunked" }
        handler.addFields(to: &reply)
        output.appendHead(of: &reply, hasChunks: hasChunks, at: server.wallClock())
    }

    /// Ends a request whose response has been appended. Then waits for the next one, or ends the connection.
    private func finishAnswer(with status: HTTPResponseStatus) {
        // Released now rather than when the response is read: a slow client must not use up the budget for bodies.
        body.release()
        handler.handle(.answered(status: Int(status.code)))
        output.isUnflushed = true
        if current.hasStream {
            enter(.streaming)
        } else if current.closes || isStopping {
            closeAfterAnswers()
        } else {
            enter(.between)
        }
    }

    /// Writes everything that is pending.
    func flush() {
        guard output.isUnflushed else { return }
        var written: EventLoopPromise<Void>?
        if case .lingering = phase {
            written = eventLoop.makePromise()
            written?.futureResult.assumeIsolated().whenComplete { _ in self.endOutput() }
        }
        output.flush(promise: written)
        client.countUnread()
        settle()
    }

    func becameWritable() {
        client.countUnread()
        current.onWritable.take()?()
        handler.handle(.writable)
    }

    /// Marks the connection as idle if nothing is left to do on it.
    private func settle() {
        guard phase == .between, current.isWhole, queue?.isEmpty == true, !output.isUnflushed, !client.stall.isBehind
        else { return }
        client.account.becomeIdle(at: Instant(timer.since))
    }

    // MARK: - Waits and timeouts

    /// Ends a wait if the server stops, or if the client has closed its side. Most likely that client is gone, and
    /// nothing else would show that before the end of the wait.
    func interruptWait() {
        guard current.isWaiting else { return }
        if isStopping {
            respond(with: handler.reply(to: .stopping, method: current.method))
        } else if inputIsClosed {
            clientClosed()
        }
    }

    private func endWait() {
        if exchange(&current.isWaiting, with: false) { output.reuseBuffer() }
        // A wait has no timer, nor has a stream without heartbeats.
        if !timer.isArmed { checkTime(after: server.limits.shortestTimeout) }
    }

    func checkTime(after delay: Duration) {
        guard phase != .closed else { return }
        timer.arm(after: delay, on: eventLoop) { self.checkTime() }
    }

    private func checkTime() {
        timer.didFire()
        let limits: HTTPServer.Limits = server.limits
        let (timeout, reason): (Duration, CloseReason)
        switch phase {
        case .between where current.isWhole: (timeout, reason) = (limits.idleTimeout, .idle)
        case .between, .receiving: (timeout, reason) = (limits.requestTimeout, .slowRequest)
        case .lingering: (timeout, reason) = (limits.lingerTimeout, .finished)
        case .streaming: return handler.handle(.heartbeat)
        // The handler ends the wait, and the timer is armed again then.
        case .serving where current.isWaiting: return
        // Parts are sent at the client's pace, and the body counts towards the budget of all clients meanwhile.
        case .serving where body.heldBytes > Self.smallBodyBytes:
            (timeout, reason) = (limits.requestTimeout * 2, .unreadResponse)
        case .serving, .closed: return checkTime(after: limits.shortestTimeout)
        }
        // A client that reads its responses is not idle; for one that does not there is another timer.
        guard phase == .serving || !client.stall.isBehind else { return checkTime(after: limits.shortestTimeout) }
        let left: Duration = timer.rest(of: timeout, at: eventLoop.now)
        if left > .zero { checkTime(after: min(limits.shortestTimeout, left)) } else { close(reason) }
    }

    private func handle(_ finding: ClientWatch.Finding) {
        switch finding {
        case .stalled:
            close(.unreadResponse)
        case .caughtUp:
            // A client that catches up now and then must not extend the time of a response in parts.
            guard phase != .serving else { return }
            timer.since = eventLoop.now
            settle()
        }
    }

    // MARK: - The end

    /// Accepts no further request, and ends the connection after the current one.
    func stop() {
        isStopping = true
        switch phase {
        case .between where current.isWhole, .streaming:
            closeAfterAnswers()
            flush()
        case .lingering: closeIfDone()
        case .serving: interruptWait()
        case .between, .receiving, .closed: break
        }
    }

    /// Notes that the client has ended its input, even though earlier requests may still be queued.
    func noteEndOfInput() {
        inputIsClosed = true
        interruptWait()
    }

    private func clientClosed() {
        closeReason = closeReason ?? .closedByClient
        closeAfterAnswers()
    }

    /// Ends the connection once all responses are written.
    ///
    /// Closing a connection with unread input resets it, and the client would see the reset instead of the response.
    /// Input is therefore read and discarded for a while, until the client closes too (RFC 9112, section 9.6).
    func closeAfterAnswers() {
        if phase == .streaming { output.appendLastChunk() }
        handler.handle(.closing)
        endWait()
        enter(.lingering(bytesLeft: server.limits.lingerByteLimit, outputIsClosed: false))
        output.isUnflushed = true
    }

    private func endOutput() {
        guard case .lingering(let bytesLeft, outputIsClosed: false) = phase else { return }
        phase = .lingering(bytesLeft: bytesLeft, outputIsClosed: true)
        closeReason = closeReason ?? (isStopping ? .stopped : .finished)
        // A stopping server does not wait for clients that keep idle connections.
        output.context?.close(mode: inputIsClosed || isStopping ? .all : .output, promise: nil)
    }

    private func closeIfDone() {
        if case .lingering(_, outputIsClosed: true) = phase { close(.finished) }
    }

    /// Closes the connection at once. The first reason is reported.
    func close(_ reason: CloseReason) {
        closeReason = closeReason ?? reason
        output.context?.close(promise: nil)
    }

    /// Releases all that the connection holds, because its channel has ended.
    func ended() {
        guard phase != .closed else { return }
        (phase, queue) = (.closed, nil)
        output.context = nil
        body.release()
        timer.cancel()
        client.close()
        // The budget and the end of the grace period close the channel itself.
        let reason: CloseReason = closeReason ?? (isStopping ? .stopped : .closedByClient)
        handler.handle(.closed(client.account.isDisplaced ? .displaced : reason))
    }
}
