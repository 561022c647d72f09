import CommandSupport
import FoundationEssentials
import HTTPPosting
import NIOCore
import StateMachines

#if TLS
import ClusterSecrets
import NIOSSL
#endif

/// Where a trigger posts its events. No message quotes the path or the query, which may have a secret.
struct FunctionURL: Sendable {
    let destination: PostDestination

    init(_ text: String, environment: [String: String]) throws(CommandFailure) {
        guard let url = URLComponents(string: text, encodingInvalidCharacters: false),
            let scheme = url.scheme?.lowercased(), let usualPort = ["http": 80, "https": 443][scheme],
            let name = url.encodedHost, !name.isEmpty, (1...65_535).contains(url.port ?? usualPort),
            url.user == nil, url.password == nil, url.fragment == nil
        else {
            throw CommandFailure(.usage, "--url takes a URL such as http://127.0.0.1:9000/events, without a login.")
        }
        let (host, port): (String, Int) = (name.filter { $0 != "[" && $0 != "]" }, url.port ?? usualPort)
        destination = PostDestination(
            server: Endpoint(host: host, port: port), authority: port == usualPort ? name : "\(name):\(port)",
            target: (url.path.isEmpty ? "/" : url.percentEncodedPath)
                + (url.percentEncodedQuery.map { "?\($0)" } ?? ""),
            encrypt: scheme == "https" ? try Self.encryption(to: host, trusting: environment["SSL_CERT_FILE"]) : nil)
    }

    private static func encryption(to host: String, trusting file: String?) throws(CommandFailure)
        -> PostDestination.Encryption
    {
        #if TLS
        var settings: TLSConfiguration = .makeClientConfiguration()
        settings.minimumTLSVersion = .tlsv12
        settings.verifySignatureAlgorithms = TLSConfiguration.acceptedSignatures
        if let file, FileManager.default.fileExists(atPath: file) { settings.additionalTrustRoots = [.file(file)] }
        guard let context = try? NIOSSLContext(configuration: settings) else {
            throw CommandFailure(.usage, "cannot load the trusted certificates for --url. Check SSL_CERT_FILE.")
        }
        // An address is not a server name. The handler then checks the address of the socket.
        let name: String? = (try? SocketAddress(ipAddress: host, port: 0)) == nil ? host : nil
        return {
            try $0.pipeline.syncOperations.addHandler(NIOSSLClientHandler(context: context, serverHostname: name))
        }
        #else
        throw CommandFailure(.usage, "this build of toystore has no TLS. Use http, or build it with --traits TLS.")
        #endif
    }
}
