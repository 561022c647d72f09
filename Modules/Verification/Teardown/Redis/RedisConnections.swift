import NIOCore
import NIOPosix

/// Connections to Redis servers. Each one carries one exchange at a time, and is kept for the next.
package actor RedisConnections {
    /// The address of a server.
    package struct Place: Hashable, Sendable {
        package var host: String
        package var port: Int

        package init(host: String, port: Int) {
            self.host = host
            self.port = port
        }
    }

    /// Why there are no replies.
    package enum Failure: Error {
        /// Nothing was sent.
        case unreachable
        /// The connection broke or the deadline passed after the commands had been sent.
        case unanswered
    }

    private var idle: [Place: [any Channel]] = [:]
    private var busy: [ObjectIdentifier: any Channel] = [:]
    private var isClosed = false

    package init() {}

    /// Sends commands in one go, at most once, and returns their replies in the same order.
    package func replies(
        to commands: [[ByteBuffer]], from place: Place, by deadline: NIODeadline
    ) async throws(Failure) -> [RESPValue] {
        let channel = try await connection(to: place, by: deadline)
        busy[ObjectIdentifier(channel)] = channel
        defer { busy[ObjectIdentifier(channel)] = nil }
        let promise = channel.eventLoop.makePromise(of: [RESPValue].self)
        let limit = channel.eventLoop.scheduleTask(deadline: deadline) { channel.close(promise: nil) }
        // A connection that has just ended does not pass the exchange to its handler.
        channel.writeAndFlush(RedisExchange(commands: commands, replies: promise)).cascadeFailure(to: promise)
        do {
            let replies = try await promise.futureResult.get()
            limit.cancel()
            if isClosed {
                channel.close(promise: nil)
            } else {
                idle[place, default: []].append(channel)
            }
            return replies
        } catch {
            limit.cancel()
            channel.close(promise: nil)
            throw .unanswered
        }
    }

    /// Closes all connections. Exchanges in progress fail, and so do later ones.
    package func close() {
        isClosed = true
        for channel in idle.values.joined() + Array(busy.values) {
            channel.close(promise: nil)
        }
        idle = [:]
    }

    private func connection(to place: Place, by deadline: NIODeadline) async throws(Failure) -> any Channel {
        while let channel = idle[place]?.popLast() {
            if channel.isActive { return channel }
        }
        let left = deadline - .now()
        guard !isClosed, left > .zero else { throw .unreachable }
        do {
            let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                .connectTimeout(left)
                .channelInitializer { channel in
                    channel.eventLoop.makeCompletedFuture {
                        try channel.pipeline.syncOperations.addHandlers(
                            ByteToMessageHandler(RESPDecoder()), RedisExchangeHandler())
                    }
                }
                .connect(host: place.host, port: place.port).get()
            guard !isClosed else {
                channel.close(promise: nil)
                throw Failure.unreachable
            }
            return channel
        } catch {
            throw .unreachable
        }
    }
}

/// Commands that are sent together, and the promise of their replies.
struct RedisExchange: Sendable {
    let commands: [[ByteBuffer]]
    let replies: EventLoopPromise<[RESPValue]>
}

/// Sends the commands of an exchange, and collects the replies. The connection closes after anything unexpected.
final class RedisExchangeHandler: ChannelDuplexHandler {
    typealias InboundIn = RESPValue
    typealias OutboundIn = RedisExchange
    typealias OutboundOut = ByteBuffer

    private var exchange: RedisExchange?
    private var replies: [RESPValue] = []

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        let next = unwrapOutboundIn(data)
        guard exchange == nil, context.channel.isActive else {
            next.replies.fail(ChannelError.ioOnClosedChannel)
            promise?.fail(ChannelError.ioOnClosedChannel)
            return
        }
        exchange = next
        replies = []
        var buffer = ByteBuffer()
        for command in next.commands {
            buffer.writeImmutableBuffer(RESPValue.encoded(command))
        }
        context.write(wrapOutboundOut(buffer), promise: promise)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard let exchange else {
            context.close(promise: nil)
            return
        }
        replies.append(unwrapInboundIn(data))
        guard replies.count == exchange.commands.count else { return }
        self.exchange = nil
        exchange.replies.succeed(replies)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        context.close(promise: nil)
    }

    func channelInactive(context: ChannelHandlerContext) {
        exchange?.replies.fail(ChannelError.eof)
        exchange = nil
        context.fireChannelInactive()
    }
}
