import ClusterSecrets
import NIOCore
import NodeControl

/// Tells TLS from plaintext by the first byte of a connection, sets up TLS, and removes itself.
final class TLSDetector: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer

    /// The first byte of a handshake (RFC 8446, section 5.1). No frame, request or command begins with it.
    private static let handshakeRecord: UInt8 = 22

    private let watch: GuestWatch
    private let files: CredentialFiles
    private let audit: AuditLog

    init(before watch: GuestWatch, files: CredentialFiles, audit: AuditLog) {
        self.watch = watch
        self.files = files
        self.audit = audit
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard watch.guest.transport == .undecided, let first = unwrapInboundIn(data).readableBytesView.first else {
            return context.fireChannelRead(data)
        }
        if first == Self.handshakeRecord {
            accept(on: context.channel)
        } else {
            watch.open(.plaintext)
        }
        context.fireChannelRead(data)
        context.pipeline.syncOperations.removeHandler(context: context, promise: nil)
    }

    private func accept(on channel: any Channel) {
        let guest = watch.guest
        guest.begin(.handshaking)
        files.credentials.accept(on: channel, after: self, asksForCertificate: guest.interface == .rpc)
            .assumeIsolated().whenComplete { [watch, audit] result in
                switch result {
                case .success(let key):
                    watch.open(.encrypted(key))
                case .failure(HandshakeFailure.refused(let reason)):
                    audit.refused("handshake failed", from: guest.address, via: guest.interface, because: reason)
                case .failure:
                    break
                }
            }
    }
}

/// Stands between TLS and the protocol. It holds the protocol back until the transport is known, and ends a stranger
/// that sends too much.
final class GuestWatch: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    let guest: Guest
    private var context: ChannelHandlerContext?

    init(_ guest: Guest) {
        self.guest = guest
    }

    func open(_ transport: Guest.Transport) {
        guest.begin(transport)
        context?.fireChannelActive()
    }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

    func channelActive(context: ChannelHandlerContext) {}

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guest.noteInput(unwrapInboundIn(data).readableBytes)
        context.fireChannelRead(data)
    }

    /// Only now, because the bytes of this read may begin with the login.
    func channelReadComplete(context: ChannelHandlerContext) {
        context.fireChannelReadComplete()
        if guest.holdsTooMuch, !guest.mayEnterInPlaintext {
            guest.end(because: "it has sent too much before its login")
        }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        context.fireUserInboundEventTriggered(event)
        // The protocol has not begun, so it would not end the connection.
        if event is ChannelShouldQuiesceEvent, [.undecided, .handshaking].contains(guest.transport) {
            context.close(promise: nil)
        }
    }
}
