import CommandSupport
import Glibc
import NIOCore
import NIOPosix
import RedisCommands
import StateMachines

#if TLS
import NIOSSL
#endif

/// A connection to a Redis, in RESP2. Its functions block, and all that arrives goes through a ``Spool``.
final class RedisLink {
    /// The connection could not be made, or has ended.
    struct Lost: Error {
        let reason: String
        var advice: String = "Check its address, its log, and its TLS."
    }

    /// An error that the server has sent as a reply.
    struct Refusal: Error {
        let text: String

        var code: Substring { text.prefix(while: \.isUppercase) }
    }

    private static let loop: MultiThreadedEventLoopGroup = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    private static let lineByteLimit: Int = 4 << 10

    let spool: Spool
    let channel: any Channel
    /// The offset in the spool of the next byte to parse.
    private(set) var position: Int = 0
    private var piece: ByteBuffer = ByteBuffer()
    private let name: String

    /// Connects and logs in.
    init(to server: RedisServer, on console: Console) throws {
        let spool: Spool = Spool(on: console)
        (self.spool, name) = (spool, server.name)
        do {
            channel = try ClientBootstrap(group: Self.loop).channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try server.encryption?(channel)
                    try channel.pipeline.syncOperations.addHandlers(
                        IdleStateHandler(readTimeout: .seconds(60)), Receiver(into: spool))
                }
            }.connect(host: server.endpoint.host, port: server.endpoint.port).wait()
        } catch {
            throw Lost(by: error)
        }
        let isAnonymous: Bool = server.credentials.isEmpty
        send([[ByteBuffer(string: isAnonymous ? "PING" : "AUTH")] + server.credentials])
        do {
            _ = try header("+")
        } catch let refusal as Refusal where !isAnonymous || refusal.code == "NOAUTH" {
            // The rest of the text may quote the password.
            throw CommandFailure(
                .denied,
                "\(name) has refused the login (\(refusal.code)). Give its user in the URL, "
                    + "and its password in REDISCLI_AUTH or --redis-password-file.")
        } catch let refusal as Refusal where refusal.code == "MISCONF" {
            // A server that cannot save refuses PING, but still serves reads.
        }
    }

    deinit { channel.close(promise: nil) }

    var malformed: CommandFailure {
        CommandFailure(
            .cannotServe, "\(name) does not answer like a Redis. Check the port, and whether it needs rediss.")
    }

    static func encode(_ commands: [[ByteBuffer]]) -> ByteBuffer {
        var bytes: ByteBuffer = ByteBuffer()
        for command in commands { Reply.array(command.map(Reply.bulk)).encode(as: .resp2, into: &bytes) }
        return bytes
    }

    func send(_ commands: [[ByteBuffer]]) { channel.writeAndFlush(Self.encode(commands), promise: nil) }

    /// Sends a command whose reply is a status.
    @discardableResult
    func call(_ command: String) throws -> Substring {
        send([.words(command)])
        return try header("+")
    }

    /// Returns the fields of a section of `INFO`.
    func info(_ section: String) throws -> [Substring: Substring] {
        send([.words("INFO \(section)")])
        var fields: [Substring: Substring] = [:]
        for line in String(buffer: try string(limit: 1 << 20) ?? ByteBuffer()).split(whereSeparator: \.isNewline) {
            fields[line.prefix { $0 != ":" }] = line.drop { $0 != ":" }.dropFirst()
        }
        return fields
    }

    /// Returns `nil` if the server refuses what `body` asks.
    func ifAllowed<Value>(_ body: (RedisLink) throws -> Value?) throws -> Value? {
        do { return try body(self) } catch is Refusal { return nil }
    }

    /// Reads a line that begins with a mark, and returns the rest. A server sends empty lines while it saves.
    func header(_ mark: Character) throws -> Substring {
        var line: [UInt8] = []
        while line.count < Self.lineByteLimit {
            if piece.readableBytes == 0 { piece = try spool.read(position..<Int.max) }
            guard let byte = piece.readInteger(as: UInt8.self) else { break }
            position += 1
            if byte >= UInt8(ascii: " ") { line.append(byte) }
            guard byte == UInt8(ascii: "\n"), !line.isEmpty else { continue }
            let text: String = String(decoding: line, as: UTF8.self)
            if text.first == mark { return text.dropFirst() }
            throw text.first == "-" ? Refusal(text: String(text.dropFirst())) : malformed
        }
        throw malformed
    }

    func number(_ mark: Character) throws -> Int {
        guard let number = Int(try header(mark)), mark == ":" || number < 1 << 50 else { throw malformed }
        return number
    }

    /// Waits for a string, and returns its place in the spool; `nil` for null.
    func place() throws -> Range<Int>? {
        let length: Int = try number("$")
        guard length >= 0 else { return nil }
        let range: Range<Int> = position..<position + length
        skip(length)
        _ = try bytes(2)
        return range
    }

    /// Reads a string. Returns `nil` if it is null or too long.
    func string(limit: Int) throws -> ByteBuffer? {
        let length: Int = try number("$")
        guard length >= 0 else { return nil }
        if length > limit { skip(length) }
        return try (length > limit ? nil : bytes(length), bytes(2)).0
    }

    /// Reads an array of strings, and returns those at its beginning that fit into a request.
    func strings() throws -> (strings: [ByteBuffer], isWhole: Bool) {
        var (all, room): ([ByteBuffer], Int) = ([], CopyRequest.itemByteLimit)
        let count: Int = max(try number("*"), 0)
        for _ in 0..<count {
            let next: ByteBuffer? = try string(limit: room)
            if let next { all.append(next) }
            room = next.map { room - $0.readableBytes - 4 } ?? -1
        }
        return (all, all.count == count)
    }

    func bytes(_ count: Int) throws -> ByteBuffer {
        while piece.readableBytes < count {
            piece.discardReadBytes()
            piece.writeImmutableBuffer(try spool.read(position + piece.readableBytes..<Int.max))
        }
        position += count
        return piece.readSlice(length: count) ?? ByteBuffer()
    }

    func skip(_ count: Int) {
        piece.moveReaderIndex(forwardBy: min(count, piece.readableBytes))
        position += count
    }
}

extension RedisLink.Lost {
    fileprivate init(by error: any Error) {
        switch (error as? NIOConnectionError)?.connectionErrors.first?.error ?? error {
        case let cause as IOError: reason = String(cString: strerror(cause.errnoCode))
        case is NIOConnectionError: reason = "its name cannot be resolved"
        case ChannelError.connectTimeout: reason = "it does not respond"
        #if TLS
        case let cause as NIOSSLExtraError where cause == .failedToValidateHostname:
            reason = "its certificate does not name this host"
            advice = "Put a name of the certificate into the URL, or give --redis-verify ca."
        case NIOSSLError.handshakeFailed(let cause):
            reason = "the handshake of TLS has failed: \(cause)"
            advice = "Check that the port has TLS, and give the CA of its certificate with --redis-ca."
        #endif
        case let cause: reason = "\(cause)"
        }
    }
}

/// Fills the spool of a connection, and ends it with an error.
private final class Receiver: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let spool: Spool
    /// A host with several addresses gets a channel for each, of which only one connects.
    private var wasActive: Bool = false

    init(into spool: Spool) {
        self.spool = spool
    }

    func channelActive(context: ChannelHandlerContext) { wasActive = true }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        do { try spool.append(unwrapInboundIn(data)) } catch { end(context, with: error) }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard event is IdleStateHandler.IdleStateEvent else { return }
        end(context, with: RedisLink.Lost(reason: "it has been silent for a minute"))
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        end(context, with: RedisLink.Lost(by: error))
    }

    func channelInactive(context: ChannelHandlerContext) {
        end(context, with: RedisLink.Lost(reason: "it has closed the connection"))
    }

    private func end(_ context: ChannelHandlerContext, with error: any Error) {
        if wasActive { spool.finish(.failure(error)) }
        context.close(promise: nil)
    }
}

extension [ByteBuffer] {
    static func words(_ command: String) -> Self { command.split(separator: " ").map { ByteBuffer(substring: $0) } }
}
