import CommandSupport
import FoundationEssentials
import NIOCore
import StateMachines

#if TLS
import ClusterSecrets
import NIOSSL
#endif

/// The server from which an import reads, and how to log in there. No message quotes its URL or its password.
package struct RedisServer: Sendable {
    /// Adds TLS to a connection.
    typealias Encryption = @Sendable (any Channel) throws -> Void

    /// Whether each scheme has TLS.
    private static let schemes: [String: Bool] = ["redis": false, "rediss": true, "valkey": false, "valkeys": true]

    let endpoint: Endpoint
    /// The only database to import, if one is named.
    let database: Int?
    /// The arguments of `AUTH`.
    let credentials: [ByteBuffer]
    let encryption: Encryption?

    var name: String { "the server at \(endpoint)" }

    package static func isURL(_ text: String) -> Bool {
        schemes.keys.contains { text.lowercased().hasPrefix("\($0):/") }
    }

    package init(url text: String, options: RedisOptions, on console: Console) throws(CommandFailure) {
        guard let url = URLComponents(string: text), let usesTLS = Self.schemes[url.scheme?.lowercased() ?? ""],
            let host = url.host, let endpoint = Endpoint("\(host):\(url.port ?? 6379)"), url.query == nil,
            url.fragment == nil, url.path.count <= 1 || UInt16(url.path.dropFirst()) != nil
        else {
            throw CommandFailure(
                .usage,
                "the URL must be redis://[USER[:PASSWORD]@]HOST[:PORT][/DATABASE], or the same with rediss for TLS. "
                    + "Percent-encode the password, or pass it in REDISCLI_AUTH.")
        }
        guard usesTLS || !options.needsTLS else {
            throw CommandFailure(
                .usage, "--redis-ca, --redis-verify, --redis-cert and --redis-key need a URL that begins with rediss.")
        }
        (self.endpoint, database) = (endpoint, Int(url.path.dropFirst()) ?? options.database)
        guard options.database ?? database == database else {
            throw CommandFailure(.usage, "the URL and --redis-db name different databases. Give only one.")
        }
        let user: [ByteBuffer] = url.user.flatMap { $0.isEmpty ? nil : [ByteBuffer(string: $0)] } ?? []
        let given: String? = url.password ?? console.environment["REDISCLI_AUTH"]
        let password: ByteBuffer? =
            try Self.password(in: options.redisPasswordFile, on: console)
            ?? given.flatMap { $0.isEmpty ? nil : ByteBuffer(string: $0) }
        // As for redis-cli, a single word before the host is the password.
        credentials = user + (password.map { [$0] } ?? [])
        encryption = usesTLS ? try Self.encryption(to: endpoint.host, options, on: console) : nil
    }

    private static func password(in path: String?, on console: Console) throws(CommandFailure) -> ByteBuffer? {
        guard let path else { return nil }
        guard let bytes = try? console.readAll(path, 64 << 10) else {
            throw CommandFailure(.usage, "cannot read a password from the file that --redis-password-file names.")
        }
        return ByteBuffer(bytes: bytes.readableBytesView.prefix { !"\r\n".utf8.contains($0) })
    }

    private static func encryption(to host: String, _ options: RedisOptions, on console: Console) throws(CommandFailure)
        -> Encryption
    {
        #if TLS
        do {
            var settings: TLSConfiguration = .makeClientConfiguration()
            settings.minimumTLSVersion = .tlsv12
            settings.verifySignatureAlgorithms = TLSConfiguration.acceptedSignatures
            settings.certificateVerification =
                switch options.redisVerify {
                case .full: .fullVerification
                case .ca: .noHostnameVerification
                case .none: .none
                }
            if let path = options.redisCa {
                settings.trustRoots = .certificates(try NIOSSLCertificate.fromPEMFile(path))
            } else if let path = console.environment["SSL_CERT_FILE"], FileManager.default.fileExists(atPath: path) {
                settings.additionalTrustRoots = [.file(path)]
            }
            if let path = options.redisCert ?? options.redisKey {
                settings.certificateChain = try NIOSSLCertificate.fromPEMFile(path).map { .certificate($0) }
                settings.privateKey = .privateKey(try NIOSSLPrivateKey(file: options.redisKey ?? path, format: .pem))
            }
            let context: NIOSSLContext = try NIOSSLContext(configuration: settings)
            // An address is not a server name. The handler then checks the address of the socket.
            let name: String? = (try? SocketAddress(ipAddress: host, port: 0)) == nil ? host : nil
            return {
                try $0.pipeline.syncOperations.addHandler(NIOSSLClientHandler(context: context, serverHostname: name))
            }
        } catch {
            throw CommandFailure(
                .usage, "cannot use the PEM files of SSL_CERT_FILE, --redis-ca, --redis-cert or --redis-key: \(error).")
        }
        #else
        throw CommandFailure(.usage, "this build of toystore has no TLS. Build it with --traits TLS.")
        #endif
    }
}
