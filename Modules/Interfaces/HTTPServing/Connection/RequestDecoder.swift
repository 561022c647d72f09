import NIOCore
import NIOHTTP1

/// NIO's decoder for HTTP/1.1 requests, restarted after a client has offered another protocol.
///
/// NIO's decoder stops for good after such a request, because another handler may take over the connection
/// (apple/swift-nio#2570). This node ignores the offer, so a new decoder reads what follows.
final class RequestDecoder: ByteToMessageDecoder {
    typealias InboundOut = HTTPServerRequestPart

    private enum State {
        case reading
        /// The request that is being read offers another protocol.
        case readingOffer
        /// That request has ended, and NIO's decoder reads nothing after it.
        case stopped
    }

    private let limits: NIOHTTPDecoderLimitConfiguration
    private var decoder: HTTPRequestDecoder
    private var state = State.reading

    init(limits: NIOHTTPDecoderLimitConfiguration) {
        self.limits = limits
        decoder = HTTPRequestDecoder(limitConfiguration: limits)
    }

    /// Notes that the request whose head was just decoded offers another protocol.
    func upgradeOffered() {
        state = .readingOffer
    }

    /// Notes that the end of a request was just decoded.
    func requestEnded() {
        if state == .readingOffer { state = .stopped }
    }

    func decoderAdded(context: ChannelHandlerContext) {
        decoder.decoderAdded(context: context)
    }

    func decoderRemoved(context: ChannelHandlerContext) {
        decoder.decoderRemoved(context: context)
    }

    func decode(context: ChannelHandlerContext, buffer: inout ByteBuffer) throws -> DecodingState {
        let result = try decoder.decode(context: context, buffer: &buffer)
        return restart(context) ? .continue : result
    }

    func decodeLast(context: ChannelHandlerContext, buffer: inout ByteBuffer, seenEOF: Bool) throws -> DecodingState {
        while buffer.readableBytes > 0 {
            _ = try decoder.decode(context: context, buffer: &buffer)
            guard restart(context) else { break }
        }
        return try decoder.decodeLast(context: context, buffer: &buffer, seenEOF: seenEOF)
    }

    private func restart(_ context: ChannelHandlerContext) -> Bool {
        guard state == .stopped else { return false }
        state = .reading
        decoder.decoderRemoved(context: context)
        decoder = HTTPRequestDecoder(limitConfiguration: limits)
        decoder.decoderAdded(context: context)
        return true
    }
}
