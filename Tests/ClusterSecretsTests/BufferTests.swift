#if TLS
import NIOCore
import NIOEmbedded
import Testing

@testable import ClusterSecrets

/// The memory of a connection, seen in the capacities of the buffers that TLS passes on.
@Suite struct BufferTests {
    /// The first handler of a channel. It can call back in the middle of a flush, as a socket does.
    private final class Wire: ChannelOutboundHandler {
        typealias OutboundIn = ByteBuffer

        var onFlush: (() -> Void)?

        func flush(context: ChannelHandlerContext) {
            context.flush()
            onFlush.take()?()
        }
    }

    /// The two ends of a connection, after their handshake.
    private struct Connection {
        let loop = EmbeddedEventLoop()
        let ends: [EmbeddedChannel]
        let wires = [Wire(), Wire()]

        init() throws {
            ends = wires.map { [loop] in EmbeddedChannel(handler: $0, loop: loop) }
            let node = try BuiltInCryptography.get().credentials(
                from: [ClusterSecret()], seed: ClusterSecret(), names: [], own: nil, oldest: .tls13)
            for end in ends { try end.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait() }
            _ = node.accept(on: ends[1], after: wires[1], asksForCertificate: true)
            _ = node.connect(on: ends[0], to: "localhost")
            for turn in 0..<6 { _ = try deliver(from: turn % 2) }
        }

        /// Passes all that one end has written to the other, as one read.
        func deliver(from sender: Int) throws -> (ciphertext: [ByteBuffer], plaintext: [ByteBuffer]) {
            loop.run()
            var (ciphertext, plaintext, all) = ([ByteBuffer](), [ByteBuffer](), ByteBuffer())
            while let bytes = try ends[sender].readOutbound(as: ByteBuffer.self) { ciphertext.append(bytes) }
            for bytes in ciphertext { all.writeImmutableBuffer(bytes) }
            // As a socket does, in several buffers. Some of them end where a piece does.
            var sizes = [16 << 10, 16 << 10, 32 << 10, 5].makeIterator()
            while all.readableBytes > 0,
                let bytes = all.readSlice(length: min(sizes.next() ?? 64 << 10, all.readableBytes))
            {
                ends[1 - sender].pipeline.fireChannelRead(bytes)
            }
            ends[1 - sender].pipeline.fireChannelReadComplete()
            try ends[1 - sender].throwIfErrorCaught()
            while let bytes = try ends[1 - sender].readInbound(as: ByteBuffer.self) { plaintext.append(bytes) }
            return (ciphertext, plaintext)
        }

        func close() {
            for end in ends { end.close(promise: nil) }
            loop.advanceTime(by: .seconds(1))
        }
    }

    private func text(of byteCount: Int) -> ByteBuffer {
        var text = ByteBuffer()
        for number in 0..<UInt32(byteCount / 4) { text.writeInteger(number) }
        return text
    }

    private func joined(_ buffers: [ByteBuffer]) -> ByteBuffer {
        buffers.reduce(into: ByteBuffer()) { $0.writeImmutableBuffer($1) }
    }

    @Test(arguments: [0, 1], [400, (32 << 10) - 64, 1 << 18])
    func `the buffers of both ends stay small, whatever is flushed at once`(sender: Int, writeSize: Int) throws {
        let connection = try Connection()
        defer { connection.close() }
        let whole = text(of: 1 << 18)
        var (rest, writes) = (whole, [EventLoopFuture<Void>]())
        while rest.readableBytes > 0, let part = rest.readSlice(length: min(writeSize, rest.readableBytes)) {
            writes.append(connection.ends[sender].write(part))
        }
        #expect(try connection.deliver(from: sender).ciphertext.isEmpty)
        connection.ends[sender].flush()
        let (ciphertext, plaintext) = try connection.deliver(from: sender)
        #expect(ciphertext.map(\.storageCapacity).max() == 32 << 10)
        #expect(plaintext.map(\.storageCapacity).max() ?? 0 <= 64 << 10)
        let isIntact = joined(plaintext) == whole
        #expect(isIntact)
        for write in writes { try write.wait() }
    }

    @Test(arguments: [false, true])
    func `what happens in the middle of a flush comes after all of it`(closes: Bool) throws {
        let connection = try Connection()
        defer { connection.close() }
        let (end, whole, more) = (connection.ends[1], text(of: 1 << 18), ByteBuffer(string: "more"))
        connection.wires[1].onFlush = {
            end.writeAndFlush(more, promise: nil)
            if closes { end.close(promise: nil) }
        }
        end.writeAndFlush(whole, promise: nil)
        let isIntact = joined(try connection.deliver(from: 1).plaintext) == joined([whole, more])
        #expect(isIntact)
    }

    @Test func `a small write that has to wait does not keep a large buffer`() throws {
        let channel = EmbeddedChannel(handler: CiphertextPieces())
        var small = ByteBufferAllocator().buffer(capacity: 32 << 10)
        small.writeString("small")
        for _ in 0..<2 { channel.write(small, promise: nil) }
        channel.flush()
        let written = try (0..<2).compactMap { _ in try channel.readOutbound(as: ByteBuffer.self) }
        #expect(written == [small, small])
        #expect(written.map { $0.storageCapacity <= 16 } == [false, true])
        _ = try channel.finish()
    }
}
#endif
