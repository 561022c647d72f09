import NIOCore
import NIOHTTP1

/// An event of a channel, in the order of its bytes.
enum Input {
    case head(HTTPHead)
    case body(ByteBuffer)
    case end
    case malformed(HTTPParserError)
    case closed
}

/// Passes the events of a channel to its connection, and holds pipelined requests back until it is their turn.
final class RequestQueue: ChannelDuplexHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let connection: HTTPConnection
    private let decoder: RequestDecoder
    /// Input after the request that is being served.
    private var backlog: CircularBuffer<Input> = CircularBuffer(initialCapacity: 1)
    private var isDraining: Bool = false
    private var readWaits: Bool = false
    /// Whether the channel is delivering what it has read; `channelReadComplete` follows.
    private var isReading: Bool = false

    init(for connection: HTTPConnection, behind decoder: RequestDecoder) {
        self.connection = connection
        self.decoder = decoder
    }

    var isEmpty: Bool { backlog.isEmpty }

    private var wantsInput: Bool { backlog.isEmpty && !connection.awaitsRoom }

    /// Processes queued input after a response.
    func goOn() {
        guard !isDraining else { return }
        isDraining = true
        while !connection.mustWait, let input = backlog.popFirst() {
            connection.handle(input)
        }
        isDraining = false
        flushUnlessReading()
        if readWaits, wantsInput {
            readWaits = false
            connection.output.context?.read()
        }
    }

    private func enqueue(_ input: Input) {
        if backlog.isEmpty, !connection.mustWait {
            connection.handle(input)
        } else {
            backlog.append(input)
        }
    }

    private func flushUnlessReading() {
        if !isReading { connection.flush() }
    }

    // MARK: - Channel events

    func handlerAdded(context: ChannelHandlerContext) {
        connection.open(behind: self, in: context)
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        connection.ended()
    }

    func channelInactive(context: ChannelHandlerContext) {
        connection.ended()
        context.fireChannelInactive()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        isReading = true
        switch Self.unwrapInboundIn(data) {
        case .head(let head):
            let head: HTTPHead = HTTPHead(head)
            if head.offer == .upgrade { decoder.upgradeOffered() }
            enqueue(.head(head))
        case .body(let bytes):
            enqueue(.body(bytes))
        case .end:
            // Not when the input is handled: the decoder continues before that.
            decoder.requestEnded()
            enqueue(.end)
        }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        isReading = false
        connection.flush()
        context.fireChannelReadComplete()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if let error = error as? HTTPParserError {
            enqueue(.malformed(error))
            flushUnlessReading()
        } else if !(error is ByteToMessageDecoderError) {
            connection.close(.transport("\(error)"))
        }
        // Otherwise the bytes follow malformed ones, which were answered already.
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case ChannelEvent.inputClosed = event {
            connection.noteEndOfInput()
            enqueue(.closed)
            flushUnlessReading()
        } else if event is ChannelShouldQuiesceEvent {
            connection.stop()
        }
        context.fireUserInboundEventTriggered(event)
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable {
            connection.becameWritable()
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
}
