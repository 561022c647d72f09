import ConnectionAdmission
import NIOCore
import NIOHTTP1
import NodeCore
import NodeGate
import StateMachines

/// One client connection, on its event loop: reads a request, has it served, writes the response, then reads the next.
///
/// | phase | what is read | ends when |
/// |---|---|---|
/// | between | a head, or the rest of a body that is not needed | a request begins |
/// | receiving | the body of a request | it is complete → serving; it is rejected → between or lingering |
/// | serving | later requests, which are queued | the node has answered → between, streaming or lingering |
/// | streaming | anything; it is discarded | the client closes or falls behind, or the server stops |
/// | lingering | anything; it is discarded | the client closes, or takes too long |
///
/// A request for a key needs no task or actor. Responses that are made during one read share one write.
final class HTTPConnection: ChannelDuplexHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    enum Phase {
        case between
        case receiving(IncomingBody)
        case serving
        case streaming
        /// The output is closed as soon as the last response is written.
        case lingering(bytesLeft: Int, outputIsClosed: Bool)
        case closed
    }

    /// An event of the channel, in the order of its bytes.
    enum Item {
        case head(RequestHead)
        case body(ByteBuffer)
        case end
        case malformed(HTTPParserError)
        case inputClosed
    }

    let api: HTTPAPI
    let decoder: RequestDecoder
    var account: ClientAccount
    /// `nil` if the node has no secret.
    let visitor: (any Visitor)?

    /// Its way into the node; `nil` if requests never wait at the gate.
    private(set) var line: WaitingLine?
    var context: ChannelHandlerContext?
    var phase = Phase.between
    /// The request that is being received or served, or the last one.
    var currentRequest = CurrentRequest()
    /// Input after the request that is being served. It begins small, because an item has hundreds of bytes.
    private(set) var backlog = CircularBuffer<Item>(initialCapacity: 1)
    private var isDraining = false
    private var readWaits = false
    /// Whether the channel is delivering what it has read; `channelReadComplete` follows.
    private(set) var isReading = false
    /// Whether the client has ended its input. Requests that it has sent before may still be queued.
    private(set) var inputIsClosed = false
    /// Whether no further request is accepted.
    private(set) var isStopping = false
    /// Why this end closes the connection.
    var closeReason: HTTPCloseReason?
    /// The task of a batch, a listing or a cluster document.
    var task: Task<Void, Never>?
    /// The subscription to the node's events, once the client has asked for them.
    var subscription: EventFeed.Subscription?
    /// The query that the node has not answered yet.
    var openQuery: OpenQuery?
    /// The feed that is being streamed.
    var changeStream: ChangeStream?

    var outbound = ByteBuffer()
    var isUnflushed = false
    var stall = StallWatch()
    /// Runs while the client has responses to read.
    var stallTimer: Scheduled<Void>?
    var date = DateText()
    /// When the current phase began.
    var since = NIODeadline.uptimeNanoseconds(0)
    var timer: Scheduled<Void>?

    init(api: HTTPAPI, decoder: RequestDecoder, account: ClientAccount, visitor: (any Visitor)? = nil) {
        self.api = api
        self.decoder = decoder
        self.account = account
        self.visitor = visitor
    }

    /// Accepts no further request, and ends the connection after the current one.
    func stop() {
        isStopping = true
        switch phase {
        case .between where currentRequest.isWhole, .streaming:
            closeAfterAnswers()
            flush()
        case .lingering:
            closeIfDone()
        case .serving where currentRequest.isWaiting:
            endQuery()
            respond(with: Reply(.stopping))
        case .between, .receiving, .serving, .closed:
            break
        }
    }

    /// Closes the connection at once. The first reason is reported.
    func close(_ reason: HTTPCloseReason) {
        closeReason = closeReason ?? reason
        context?.close(promise: nil)
    }

    /// Enters a phase, and records the time for the timer.
    func enter(_ phase: Phase) {
        self.phase = phase
        since = context?.eventLoop.now ?? since
    }

    // MARK: - Pipelined requests

    private func enqueue(_ item: Item) {
        if backlog.isEmpty, !mustWait {
            handle(item)
        } else {
            backlog.append(item)
        }
    }

    /// Whether new input belongs to a later request than the one that is being answered.
    private var mustWait: Bool {
        guard currentRequest.isWhole else { return false }
        switch phase {
        case .serving: return true
        case .between: return context?.channel.isWritable == false
        case .receiving, .streaming, .lingering, .closed: return false
        }
    }

    private var wantsInput: Bool {
        guard currentRequest.awaitsRoom, case .receiving = phase else { return backlog.isEmpty }
        return false
    }

    /// Processes queued input after a response.
    func goOn() {
        guard !isDraining else { return }
        isDraining = true
        while !mustWait, let item = backlog.popFirst() {
            handle(item)
        }
        isDraining = false
        if !isReading {
            flush()
        }
        if readWaits, wantsInput {
            readWaits = false
            context?.read()
        }
    }

    /// Moves the request that is being received out of `phase`. While anything else refers to its body, even the
    /// subject of a `switch`, each further piece would copy all of it.
    private func takeIncomingBody() -> IncomingBody? {
        guard case .receiving(let incoming) = phase else { return nil }
        phase = .between
        return incoming
    }

    private func handle(_ item: Item) {
        if case .body(let bytes) = item, var incoming = takeIncomingBody() {
            return collect(bytes, &incoming)
        }
        switch (item, phase) {
        case (.head(let head), .between):
            begin(head)
        case (.end, .receiving(let incoming)):
            currentRequest.isWhole = true
            finishBody(incoming)
        case (.end, .between), (.end, .serving):
            currentRequest.isWhole = true
            settle()
        case (.body(let bytes), .lingering(let bytesLeft, let outputIsClosed)):
            visitor?.noteDiscardedInput()
            phase = .lingering(bytesLeft: bytesLeft - bytes.readableBytes, outputIsClosed: outputIsClosed)
            if bytesLeft <= bytes.readableBytes {
                close(.finished)
            }
        case (.malformed(let error), _):
            malformed(error)
        case (.inputClosed, _):
            inputClosed()
        case (.head, _), (.body, _), (.end, _):
            // The rest of a body that is not needed, or input after the last request.
            visitor?.noteDiscardedInput()
        }
    }
}

// MARK: - Channel events

extension HTTPConnection {
    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        line = api.gate.openLine(on: context.eventLoop)
        since = context.eventLoop.now
        armTimer()
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        ended()
    }

    func channelInactive(context: ChannelHandlerContext) {
        ended()
        context.fireChannelInactive()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        isReading = true
        switch unwrapInboundIn(data) {
        case .head(let head):
            let head = RequestHead(head)
            if head.offer == .upgrade { decoder.upgradeOffered() }
            enqueue(.head(head))
        case .body(let bytes):
            enqueue(.body(bytes))
        case .end:
            // Not when the item is handled: the decoder continues before that.
            decoder.requestEnded()
            enqueue(.end)
        }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        isReading = false
        flush()
        context.fireChannelReadComplete()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if let error = error as? HTTPParserError {
            enqueue(.malformed(error))
            flushUnlessReading()
        } else if !(error is ByteToMessageDecoderError) {
            close(.transport("\(error)"))
        }
        // Otherwise the bytes follow malformed ones, which were answered already.
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case ChannelEvent.inputClosed = event {
            inputIsClosed = true
            // Most likely the client is gone, and nothing else would show that before the end of the wait.
            if currentRequest.isWaiting { clientClosed() }
            enqueue(.inputClosed)
            flushUnlessReading()
        } else if event is ChannelShouldQuiesceEvent {
            stop()
        }
        context.fireUserInboundEventTriggered(event)
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable {
            countUnread()
            currentRequest.onWritable.take()?()
            if changeStream?.awaitsClient == true { continueChangeStream() }
            goOn()
        }
        context.fireChannelWritabilityChanged()
    }

    /// Stops reading while requests are queued, so that a client that does not read its responses cannot send for ever.
    func read(context: ChannelHandlerContext) {
        if wantsInput {
            context.read()
        } else {
            readWaits = true
        }
    }

    private func flushUnlessReading() {
        if !isReading {
            flush()
        }
    }

    private func ended() {
        abandonSpan()
        guard context != nil else { return }
        context = nil
        line?.close()
        if case .receiving(let incoming) = phase {
            api.bodies.giveBack(incoming.heldBytes)
        }
        api.bodies.giveBack(currentRequest.heldBytes)
        currentRequest.heldBytes = 0
        phase = .closed
        timer?.cancel()
        timer = nil
        task?.cancel()
        task = nil
        endQuery()
        if let subscription {
            api.events.unsubscribe(subscription)
        }
        stallTimer?.cancel()
        stallTimer = nil
        account.close()
        api.observer?(.closed(endReason))
    }

    /// Why the connection has ended. The budget and the end of the grace period close the channel itself.
    private var endReason: HTTPCloseReason {
        if account.isDisplaced { return .displaced }
        return closeReason ?? (isStopping ? .stopped : .closedByClient)
    }
}
