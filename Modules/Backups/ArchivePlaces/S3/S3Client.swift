#if TLS
import ClusterArchive
import AsyncHTTPClient
import ClusterSecrets
import Dispatch
import Glibc
import NIOCore
import NIOHTTP1
import NIOPosix
import NIOSSL

/// The connections to one bucket. It signs requests, and repeats those that fail for a moment.
final class S3Client: Sendable {
    /// One thread for all clients. It never ends, so no shutdown has to wait for the lookup of a name.
    private static let group: MultiThreadedEventLoopGroup = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    private static let pauses: [Duration] = [.milliseconds(100), .seconds(1)]
    /// The most bytes of a listing or an error.
    private static let documentLimit: Int = 8 << 20

    /// The limit for a call that advances. A silent server fails it much earlier.
    static let timeout: Duration = .seconds(900)

    let location: S3Location
    let endpoint: S3Endpoint
    private let credentials: S3Credentials
    private let http: HTTPClient

    init(_ location: S3Location, environment: [String: String]) throws(ArchiveFailure) {
        self.location = location
        endpoint = try S3Endpoint(bucket: location.bucket, environment: environment)
        credentials = try S3Credentials(environment: environment)
        var configuration = HTTPClient.Configuration()
        configuration.tlsConfiguration = try Self.tls(environment: environment)
        configuration.redirectConfiguration = .disallow
        configuration.httpVersion = .http1Only
        configuration.timeout = .init(connect: .seconds(10), read: .seconds(60), write: .seconds(60))
        // A request would otherwise wait for a free connection, and that counts as connecting.
        configuration.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit = 32
        configuration.connectionPool.retryConnectionEstablishment = false
        configuration.tracing.tracer = nil
        http = HTTPClient(eventLoopGroup: Self.group, configuration: configuration)
    }

    deinit {
        http.shutdown(queue: .global()) { _ in }
    }

    func send(_ request: S3Request) async throws -> S3Reply {
        for pause in Self.pauses {
            do {
                let reply = try await sendOnce(request)
                if !reply.isTransient { return reply }
            } catch let failure as ArchiveFailure {
                guard failure.kind == .unavailable else { throw failure }
            }
            try await Task.sleep(for: pause)
        }
        return try await sendOnce(request)
    }

    private func sendOnce(_ request: S3Request) async throws -> S3Reply {
        let keys = try await credentials.keys()
        var message = HTTPClientRequest(url: request.url(at: endpoint))
        message.method = request.method
        message.headers = request.signedHeaders(for: endpoint, by: keys, at: time(nil))
        if request.body.readableBytes > 0 {
            message.body = .stream(BodyPieces(rest: request.body), length: .known(Int64(request.body.readableBytes)))
        }
        do {
            let response = try await http.execute(message, timeout: TimeAmount(Self.timeout))
            let isFile = request.method == .GET && request.key != nil && response.status.code < 300
            let body = try await response.body.collect(upTo: isFile ? FileRules.byteLimit : Self.documentLimit)
            return S3Reply(status: response.status.code, headers: response.headers, body: body)
        } catch is NIOTooManyBytesError {
            throw ArchiveFailure(.damaged, "the answer for \(message.url) is larger than any from an archive")
        } catch NIOSSLError.handshakeFailed(.sslError(let stack)) where !stack.contains(.eofDuringHandshake) {
            throw untrusted
        } catch is NIOSSLExtraError {
            throw untrusted
        } catch {
            // The full description of the client's errors may quote a header.
            let reason = (error as? HTTPClientError)?.shortDescription ?? "\(error)"
            throw ArchiveFailure(.unavailable, "cannot reach \(location) at \(endpoint.origin): \(reason)")
        }
    }

    private var untrusted: ArchiveFailure {
        ArchiveFailure(
            .inaccessible,
            "\(endpoint.origin) does not offer TLS with a valid certificate for its name: check the URL, and install "
                + "ca-certificates, or give the file of its authority in AWS_CA_BUNDLE")
    }

    private static func tls(environment: [String: String]) throws(ArchiveFailure) -> TLSConfiguration {
        let bundle = environment.setting("AWS_CA_BUNDLE")
        do throws(SecretFailure) {
            let anchors: TrustAnchors =
                if let bundle {
                    TrustAnchors(try SmallFile(reading: bundle).certificates())
                } else {
                    try TrustAnchors(ofSystemWith: environment)
                }
            var configuration = anchors.clientConfiguration
            configuration.minimumTLSVersion = .tlsv12
            configuration.verifySignatureAlgorithms = TLSConfiguration.acceptedSignatures
            return configuration
        } catch {
            throw ArchiveFailure(.invalid, bundle == nil ? error.description : "AWS_CA_BUNDLE: \(error)")
        }
    }
}

/// A body in pieces. The client would begin to wait for the answer as soon as it had queued a whole one.
private struct BodyPieces: AsyncSequence, AsyncIteratorProtocol, Sendable {
    var rest: ByteBuffer

    func makeAsyncIterator() -> BodyPieces { self }

    mutating func next() -> ByteBuffer? {
        rest.readableBytes == 0 ? nil : rest.readSlice(length: Swift.min(rest.readableBytes, 64 << 10))
    }
}
#endif
