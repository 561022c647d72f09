import NIOHTTP1
import Testing

@testable import NodeHTTPAPI

@Suite struct TableRouteTests {
    private static func head(
        target: String = "DynamoDB_20120810.DescribeLimits", host: String = "localhost", path: String = "/",
        _ fields: String
    ) -> String {
        "POST \(path) HTTP/1.1\r\nHost: \(host)\r\nX-Amz-Target: \(target)\r\n\(fields)\r\n\r\n"
    }

    private func response(to request: String) throws -> String {
        let connection = try EmbeddedConnection { $0.allowedOrigins = ["https://app.example"] }
        try connection.send(request)
        return try connection.received()
    }

    @Test func `a body may follow a 100, in chunks, and be longer than a value`() throws {
        let connection = try EmbeddedConnection()
        try connection.send(Self.head("Expect: 100-continue\r\nTransfer-Encoding: chunked"))
        #expect(try connection.statuses() == [100])
        let length = connection.node.valueByteLimit
        try connection.send(
            "\(String(length, radix: 16))\r\n\(String(repeating: " ", count: length))\r\n2\r\n{}\r\n0\r\n\r\n")
        let answer = try connection.received()
        #expect(answer.hasPrefix("HTTP/1.1 200 ") && answer.contains("Content-Type: application/x-amz-json-1.0\r\n"))
        #expect(answer.contains("x-amz-crc32: ") && answer.contains("x-amzn-RequestId: "))
        try connection.send("GET /nothing HTTP/1.1\r\nHost: localhost\r\n\r\n")
        #expect(try connection.received().contains("urn:toystore:no-such-route"))
    }

    @Test func `each request of a pipeline gets its errors in the form of its own API`() throws {
        let call = Self.head(target: "DynamoDB_20120810.Nothing", "Content-Length: 2") + "{}"
        let put = "PUT /v1/kv/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 99000000\r\n\r\n"
        let answers = try response(to: call + put).split(separator: "HTTP/1.1 ")
        #expect(answers.map { $0.contains("__type") } == [true, false])
        #expect(answers.map { $0.contains("urn:toystore:") } == [false, true])
    }

    static let refusals: [(String, Int, String)] = [
        (head("Content-Length: 99000000\r\nExpect: 100-continue"), 413, "#ValidationException"),
        (head("Content-Length: 2\r\nContent-Encoding: gzip"), 400, "#ValidationException"),
        (head(target: "DynamoDBStreams_20120810.PutItem", "Content-Length: 2"), 400, "#UnknownOperationException"),
        (head(target: "AmazonSQS.SendMessage", "Content-Length: 2"), 400, "#UnknownOperationException"),
        (head(path: "/dynamodb/", "Content-Length: 2"), 400, "has a path"),
        (head(host: "other.example", "Content-Length: 2\r\nOrigin: http://other.example"), 403, "--allow-host"),
        (head(host: "other.example", "Content-Length: 2\r\nOrigin: null"), 403, "--allow-host"),
        (head(host: "other.example", "Content-Length: 2\r\nUser-Agent: Mozilla/5.0"), 403, "--allow-host"),
        (head("Content-Length: 2\r\nOrigin: https://other.example"), 403, "--allow-origin"),
    ]

    @Test(arguments: refusals)
    func `a head is refused in DynamoDB's form, without its body`(head: String, status: Int, words: String) throws {
        let answer = try response(to: head)
        #expect(
            answer.hasPrefix("HTTP/1.1 \(status) ") && answer.contains(words) && answer.contains("__type"), "\(answer)")
        #expect(!answer.contains("Access-Control-Allow-Origin"))
    }

    @Test(arguments: [("/", 200), ("/v1/kv:batch", 403), ("/healthz", 405)])
    func `an SDK may use any host name, but only for tables`(path: String, status: Int) throws {
        let answer = try response(to: Self.head(host: "dynamodb:8000", path: path, "Content-Length: 2") + "{}")
        #expect(answer.hasPrefix("HTTP/1.1 \(status) "), "\(answer)")
    }

    @Test func `a node without room for answers throttles`() throws {
        let connection = try EmbeddedConnection { $0.answerByteLimit = 0 }
        try connection.send(Self.head("Content-Length: 2") + "{}")
        #expect(try connection.received().contains("#ThrottlingException"))
    }

    @Test func `a page of an allowed origin may send a call, and read its checksum`() throws {
        let origin = "Origin: https://app.example"
        let preflight = try response(
            to: "OPTIONS / HTTP/1.1\r\nHost: localhost\r\n\(origin)\r\nAccess-Control-Request-Method: POST\r\n\r\n")
        #expect(preflight.contains("Allow-Methods: GET, HEAD, POST") && preflight.contains("X-Amz-Target"))
        let answer = try response(to: Self.head("Content-Length: 2\r\n\(origin)") + "{}")
        #expect(answer.contains("Allow-\(origin)") && answer.contains("Expose-Headers: x-amzn-RequestId, x-amz-crc32"))
    }

    @Test(arguments: ["amz-sdk-invocation-id", "aws-sdk-invocation-id"])
    func `an attempt may be a retry unless it says that it is the first`(name: String) {
        func read(_ field: String, _ values: String...) -> [Bool?] {
            values.map { SDKAttempt([name: "1", field: $0])?.mayBeRetry }
        }
        #expect(read("amz-sdk-request", "attempt=1", "attempt=1; max=4") == [false, false])
        #expect(
            read("amz-sdk-request", "max=2", "ttl=20260101T000000Z; attempt=2; max=4", "attempt=10") == [
                true, true, true,
            ])
        #expect(read("aws-sdk-retry", "0/0", "1/25") == [false, true])
        #expect(read("amz-sdk-retry", "0/0/500", "10/0/500") == [false, true])
        #expect(SDKAttempt([name: ""]) == nil)
    }
}
