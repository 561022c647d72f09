#if TLS
import NIOCore
import NIOSSL

/// Connects to nodes by the authorities of secrets: for members, administrators, and clients with `toystore ca`.
struct DerivedConnector: TLSConnector {
    /// The server name with which it asks for derived certificates, even of a node that has an operator's own.
    static let serverName: String = "secret.toystore.invalid"

    private let context: NIOSSLContext
    private let authorities: [TrustedAuthority]

    init(trusting authorities: [TrustedAuthority], as identity: DerivedIdentity? = nil) throws {
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.certificateVerification = .noHostnameVerification
        configuration.trustRoots = .certificates([])
        configuration.certificateChain = identity?.chain ?? []
        configuration.privateKey = identity?.key
        context = try configuration.context()
        self.authorities = authorities
    }

    func connect(on channel: any Channel, to host: String) -> EventLoopFuture<CertifiedKey?> {
        Handshake.begin(on: channel, at: .last) {
            try NIOSSLClientHandler(
                context: context, serverHostname: Self.serverName,
                customVerificationCallback: $0.verification(by: authorities, ofServer: true))
        }
    }
}

/// Connects to nodes with an operator's own certificate, and checks its chain, its dates and its names.
struct StandardConnector: TLSConnector {
    private let context: NIOSSLContext

    init(trusting anchors: TrustAnchors) throws {
        context = try anchors.clientConfiguration.context()
    }

    func connect(on channel: any Channel, to host: String) -> EventLoopFuture<CertifiedKey?> {
        // An address is not a server name. The handler then checks the address of the socket.
        let name = (try? SocketAddress(ipAddress: host, port: 0)) == nil ? host : nil
        return Handshake.begin(on: channel, at: .last) { _ in
            try NIOSSLClientHandler(context: context, serverHostname: name)
        }
    }
}
#endif
