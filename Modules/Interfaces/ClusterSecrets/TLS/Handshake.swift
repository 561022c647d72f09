#if TLS
import NIOCore
import NIOSSL
import NIOTLS

/// Follows the handshake of a connection, behind its TLS handler, and explains a failure.
final class Handshake: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private var promise: EventLoopPromise<CertifiedKey?>?
    private var proof: CertifiedKey?
    private var isUntrusted: Bool = false

    /// Adds the handler that `makeHandler` returns to a channel, between those that keep its buffers small, and a new
    /// `Handshake` behind them.
    static func begin(
        on channel: any Channel, at position: ChannelPipeline.SynchronousOperations.Position,
        _ makeHandler: (Handshake) throws -> NIOSSLHandler
    ) -> EventLoopFuture<CertifiedKey?> {
        let (handshake, promise) = (Handshake(), channel.eventLoop.makePromise(of: CertifiedKey?.self))
        handshake.promise = promise
        do {
            // In this order, because a client's handler begins at once.
            let tls = try makeHandler(handshake)
            let (pipeline, ciphertext) = (channel.pipeline.syncOperations, CiphertextPieces())
            try pipeline.addHandler(handshake, position: position)
            try pipeline.addHandler(ciphertext, position: .before(handshake))
            try pipeline.addHandler(PlaintextPieces(), position: .before(handshake))
            try pipeline.addHandler(tls, position: .after(ciphertext))
        } catch {
            handshake.promise.take()?.fail(HandshakeFailure.refused("TLS cannot begin: \(error)"))
            channel.close(promise: nil)
        }
        return promise.futureResult
    }

    /// Returns the callback that replaces all of BoringSSL's checks of a chain by those of derived certificates.
    func verification(by authorities: [TrustedAuthority], ofServer: Bool) -> NIOSSLCustomVerificationCallback {
        { [weak self] chain, result in
            let proof = authorities.verify(chain).flatMap { $0.role == .member || !ofServer ? $0 : nil }
            self?.proof = proof
            self?.isUntrusted = proof == nil
            result.succeed(proof == nil ? .failed : .certificateVerified)
        }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case TLSUserEvent.handshakeCompleted = event { promise.take()?.succeed(proof) }
        context.fireUserInboundEventTriggered(event)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if let promise = promise.take() {
            promise.fail(failure(of: error))
            context.close(promise: nil)
        } else if error as? NIOSSLError != .uncleanShutdown {
            // Many clients close without a notice. All three protocols delimit their messages themselves.
            context.fireErrorCaught(error)
        }
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        promise.take()?.fail(HandshakeFailure.notSpoken)
    }

    private func failure(of error: any Error) -> HandshakeFailure {
        guard !isUntrusted else {
            return .refused("its certificate is not from this secret or CA: the two ends have different secrets")
        }
        // BoringSSL has no other form of its reasons than their names.
        let text = "\(error)"
        func names(_ reasons: String...) -> Bool { reasons.contains { text.contains($0) } }
        if names("ALERT_UNKNOWN_CA", "ALERT_CERTIFICATE_", "ALERT_BAD_CERTIFICATE", "ALERT_DECRYPT_ERROR") {
            return .refused(
                "it does not trust this certificate: it has another secret or CA, or uses another host name")
        } else if names("CERTIFICATE_VERIFY_FAILED") {
            return .refused(
                "its certificate has expired, or is not from a trusted CA: for --tls-ca, toystore ca prints that of a secret"
            )
        } else if error is NIOSSLExtraError {
            return .refused("its certificate does not name this host")
        } else if names("UNSUPPORTED_PROTOCOL", "ALERT_PROTOCOL_VERSION") {
            return .refused("it does not support TLS 1.3; for HTTP and Redis, --tls-min-version 1.2 allows TLS 1.2")
        } else if error is IOError || names("EOF during handshake", "WRONG_VERSION_NUMBER", "uncleanShutdown") {
            return .notSpoken
        }
        return .refused("the handshake of TLS has failed: \(text)")
    }
}

extension TLSConfiguration {
    /// BoringSSL signs with Ed25519 and P-521, but by default does not accept them.
    package static let acceptedSignatures: [SignatureAlgorithm] = [
        .ecdsaSecp256R1Sha256, .ecdsaSecp384R1Sha384, .ecdsaSecp521R1Sha512, .ed25519,
        .rsaPssRsaeSha256, .rsaPssRsaeSha384, .rsaPssRsaeSha512, .rsaPkcs1Sha256, .rsaPkcs1Sha384, .rsaPkcs1Sha512,
    ]

    /// Returns the context of this configuration, with what all connections have in common.
    func context(from oldest: OldestTLSVersion = .tls13) throws -> NIOSSLContext {
        var configuration = self
        configuration.minimumTLSVersion = oldest == .tls12 ? .tlsv12 : .tlsv13
        // For TLS 1.2: only suites with forward secrecy and AEAD, as all of TLS 1.3 are (RFC 9325, section 4.2).
        configuration.cipherSuites = "ECDHE+AESGCM:ECDHE+CHACHA20"
        configuration.verifySignatureAlgorithms = Self.acceptedSignatures
        // Otherwise a client that does not answer the notice would keep a revoked connection open for five seconds.
        configuration.shutdownTimeout = .milliseconds(250)
        return try NIOSSLContext(configuration: configuration)
    }
}
#endif
