#if TLS
import AccessControl
import ClusterSecrets
import NIOCore
import NIOHTTP1
import NodeGate
import Testing

@testable import NodeHTTPAPI

/// The requests were signed by `SigV4Auth` of botocore 1.45. The last line of each is its body.
@Suite struct SignatureTests {
    static let text = "toy_" + String(repeating: "ab", count: 32)
    static let key = "TOY58E064415D425B1F99C1C06E051FCD3CF4C0BD02BD199BAFA8CD1806C1B94FFD"
    static let signedAt: UInt64 = 1_772_366_400_000
    static let plain = """
        Host: 127.0.0.1:7401
        X-Amz-Target: DynamoDB_20120810.Scan
        X-Amz-Date: 20260301T120000Z
        Authorization: AWS4-HMAC-SHA256 Credential=\(key)/20260301/us-east-1/dynamodb/aws4_request, \
        SignedHeaders=host;x-amz-date;x-amz-target, \
        Signature=d8db85778b24f7f93b6358c132c8d5790d5cadd9698ed70dc124c135909ba481
        {}
        """
    static let untidy = """
        Host: 127.0.0.1:7401
        X-Amz-Target: DynamoDB_20120810.Scan
        X-Note: a   b  c
        X-Twice: 1
        X-Twice: 2
        Content-Type: application/x-amz-json-1.0
        X-Amz-Date: 20260301T120000Z
        Authorization: AWS4-HMAC-SHA256 Credential=\(key)/20260301/local/dynamodb/aws4_request, \
        SignedHeaders=content-type;host;x-amz-date;x-amz-target;x-note;x-twice, \
        Signature=2ee47636406f319003b525b0134cfaf52e9637c3449c8493a75cf8fa49c83ac2
        {"TableName":"käse"}
        """
    static let withUnsignedBody = """
        Host: 127.0.0.1:7401
        X-Amz-Target: DynamoDB_20120810.Scan
        X-Amz-Content-SHA256: UNSIGNED-PAYLOAD
        X-Amz-Date: 20260301T120000Z
        Authorization: AWS4-HMAC-SHA256 Credential=\(key)/20260301/eu-west-1/dynamodb/aws4_request, \
        SignedHeaders=host;x-amz-content-sha256;x-amz-date;x-amz-target, \
        Signature=ba23b5a9aa6b1babe94b6b47e34174fce03724b3dcc4e868801dc66273ea4e7f
        {}
        """

    private func verdict(on request: String, by text: String = text, at now: UInt64 = signedAt) throws -> String {
        var lines = request.split(separator: "\n")
        let body = ByteBuffer(substring: lines.removeLast())
        let fields = HTTPHeaders(lines.map { $0.split(separator: ": ", maxSplits: 1) }.map { ("\($0[0])", "\($0[1])") })
        let field = try #require(SignatureField(fields["authorization"][0]))
        let cryptography = try BuiltInCryptography.get()
        do throws(SignatureRefusal) {
            let signature = try field.signature(of: fields, at: now)
            guard signature.signer == cryptography.identity(ofToken: ByteBuffer(string: Self.text)) else {
                return "unknown"
            }
            return cryptography.isValid(signature, of: body, by: ByteBuffer(string: text)) ? "valid" : "wrong"
        } catch {
            return "\(error)"
        }
    }

    @Test(arguments: [plain, untidy]) func `a signature is valid only with its key`(request: String) throws {
        #expect(try verdict(on: request) == "valid")
        #expect(try verdict(on: request, by: Self.text + "0") == "wrong")
        #expect(try BuiltInCryptography.get().identity(ofToken: ByteBuffer(string: Self.text)).accessKeyID == Self.key)
    }

    @Test func `the body is always hashed`() throws {
        #expect(try verdict(on: Self.withUnsignedBody) == "wrong")
    }

    static let changes: [(String, String, String)] = [
        ("{}", "{ }", "wrong"), ("Scan", "DeleteTable", "wrong"), (":7401", ":7411", "wrong"),
        ("T120000Z", "T120001Z", "wrong"), ("us-east-1", "us-east-2", "wrong"), ("Signature=", "Signature=0", "wrong"),
        ("=TOY", "=AKI", "unknown"), ("=host;", "=", "SignedHeaders must"), (";x-amz-target", "", "SignedHeaders must"),
        ("=host;", "=host;host;", "SignedHeaders must"), ("/dynamodb/", "/s3/", "Credential should"),
        ("/20260301/", "/20260228/", "Credential should"), ("/aws4_request", "", "Authorization needs"),
        ("T120000Z", "T126000Z", "A signed request needs"), ("X-Amz-Date", "Date", "A signed request needs"),
    ]

    @Test(arguments: changes) func `a changed request is refused`(old: String, new: String, expected: String) throws {
        #expect(try verdict(on: Self.plain.replacing(old, with: new)).hasPrefix(expected))
    }

    @Test func `clocks may differ by 15 minutes`() throws {
        for now in [Self.signedAt - 900_000, Self.signedAt + 900_000] {
            #expect(try verdict(on: Self.plain, at: now) == "valid")
        }
        #expect(try verdict(on: Self.plain, at: Self.signedAt + 900_001).hasPrefix("Signature expired"))
        #expect(try verdict(on: Self.plain, at: Self.signedAt - 900_001).hasPrefix("Signature not yet current"))
    }
}
#endif
