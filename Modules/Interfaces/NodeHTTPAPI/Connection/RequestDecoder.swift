import NIOCore
import NIOHTTP1

/// NIO's decoder for HTTP/1.1 requests, restarted after a client has offered another protocol.
///
/// NIO's decoder stops for good after such a request, because another handler may take over the connection
/// (apple/swift-nio#2570). This node ignores the offer, so a new decoder reads what follows.
final class RequestDecoder: ByteToMessageDecoder {
    typealias InboundOut = HTTPServerRequestPart

    private let limits: NIOHTTPDecoderLimitConfiguration
    private var decoder: HTTPRequestDecoder
    /// Whether the decoder has stopped, or will stop after the current message.
    private var hasStopped = false

    init(limits: NIOHTTPDecoderLimitConfiguration) {
        self.limits = limits
        decoder = HTTPRequestDecoder(limitConfiguration: limits)
    }

    /// Notes the end of a request after which NIO's decoder reads nothing.
    func stoppedForUpgrade() {
        hasStopped = true
    }

    func decoderAdded(context: ChannelHandlerContext) {
        decoder.decoderAdded(context: context)
    }

    func decoderRemoved(context: ChannelHandlerContext) {
        decoder.decoderRemoved(context: context)
    }

    func decode(context: ChannelHandlerContext, buffer: inout ByteBuffer) throws -> DecodingState {
        let state = try decoder.decode(context: context, buffer: &buffer)
        return restart(context) ? .continue : state
    }

    func decodeLast(context: ChannelHandlerContext, buffer: inout ByteBuffer, seenEOF: Bool) throws -> DecodingState {
        while buffer.readableBytes > 0 {
            _ = try decoder.decode(context: context, buffer: &buffer)
            guard restart(context) else { break }
        }
        return try decoder.decodeLast(context: context, buffer: &buffer, seenEOF: seenEOF)
    }

    private func restart(_ context: ChannelHandlerContext) -> Bool {
        guard hasStopped else { return false }
        hasStopped = false
        decoder.decoderRemoved(context: context)
        decoder = HTTPRequestDecoder(limitConfiguration: limits)
        decoder.decoderAdded(context: context)
        return true
    }
}
