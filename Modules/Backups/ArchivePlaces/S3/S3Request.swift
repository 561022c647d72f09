#if TLS
import AccessControl
import ClusterSecrets
import Glibc
import NIOCore
import NIOHTTP1

/// A request to S3, and its signature of version 4.
struct S3Request: Sendable {
    let method: HTTPMethod
    /// The key of an object; `nil` for the bucket itself.
    var key: String?
    var query: [String: String] = [:]
    /// The names are in lower case.
    var headers: [String: String] = [:]
    var body: ByteBuffer = ByteBuffer()

    func url(at endpoint: S3Endpoint) -> String {
        "\(endpoint.origin)\(path(at: endpoint))\(query.isEmpty ? "" : "?")\(encodedQuery)"
    }

    /// Returns all headers, with a signature of them and of the body. The time is in seconds since 1970.
    func signedHeaders(for endpoint: S3Endpoint, by keys: S3Keys, at seconds: Int) -> HTTPHeaders {
        let time = Self.timestamp(seconds)
        let bodyHash = SignedText.hash(of: body)
        var all = headers
        all["host"] = endpoint.host
        all["x-amz-date"] = time
        all["x-amz-content-sha256"] = bodyHash
        all["x-amz-security-token"] = keys.sessionToken
        let fields: [(String, String)] = all.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
        let names = fields.map(\.0).joined(separator: ";")
        let lines: [String] = [
            method.rawValue, path(at: endpoint), encodedQuery, fields.map { "\($0):\($1)\n" }.joined(), names, bodyHash,
        ]
        let scope = [String(time.prefix(8)), endpoint.region, "s3", "aws4_request"]
        let text = SignedText(
            canonicalRequest: lines.joined(separator: "\n"), time: time, scope: scope, secret: keys.secret.utf8)
        let authorization =
            "\(RequestSignature.algorithm) Credential=\(keys.id)/\(scope.joined(separator: "/")), "
            + "SignedHeaders=\(names), Signature=\(text.code)"
        return HTTPHeaders(fields + [("authorization", authorization)])
    }

    private func path(at endpoint: S3Endpoint) -> String {
        let path = key.map { "\(endpoint.path)/\($0)" } ?? endpoint.path
        return path.isEmpty ? "/" : Self.encode(path, keepsSlashes: true)
    }

    private var encodedQuery: String {
        query.sorted { $0.key < $1.key }.map { "\($0.key)=\(Self.encode($0.value, keepsSlashes: false))" }
            .joined(separator: "&")
    }

    private static func encode(_ text: String, keepsSlashes: Bool) -> String {
        text.utf8.map { (byte: UInt8) -> String in
            switch Unicode.Scalar(byte) {
            case "a"..."z", "A"..."Z", "0"..."9", "-", ".", "_", "~": String(Unicode.Scalar(byte))
            case "/" where keepsSlashes: "/"
            default: "%\(String(Int(byte) | 0x100, radix: 16, uppercase: true).dropFirst())"
            }
        }.joined()
    }

    private static func timestamp(_ seconds: Int) -> String {
        var parts = tm()
        gmtime_r([seconds], &parts)
        var text = [UInt8](repeating: 0, count: 32)
        let count = strftime(&text, text.count, "%Y%m%dT%H%M%SZ", &parts)
        return String(decoding: text.prefix(count), as: UTF8.self)
    }
}
#endif
