import HTTPPosting
import StateMachines
import TableEngine
import TableTriggers
import Testing

@testable import CommandSupport
@testable import toystore

/// Describes a stream that ends with record 42, and refuses all else.
private struct RefusingEndpoint: StreamEndpoint {
    func call(_ operation: String, _: [(String, JSONSlice?)], within _: Duration?) async throws(StreamFailure)
        -> JSONSlice
    {
        guard operation == "DescribeStream" else { throw .refused("no") }
        return JSONSlice(#"{"StreamDescription":{"LatestSequenceNumber":"100000000000000000084"}}"#)
    }
}

/// The options and the formats of `trigger`. `trigger-faults.sh` has the rest.
@Suite(.timeLimit(.minutes(1))) struct TriggerVerbTests {
    private static let success: DeliveryOutcome = .returned(failures: [])

    @Test(arguments: [
        "a", "a --", "a true", "-- true", "a/b -- true", "a --list", "--remove", "a --remove -- true",
        "--list --lease 5s", "a --remove --max-attempts 1", "a --batch-size 0 -- true", "a --batch-size 1001 -- true",
        "a --lease 1s -- true", "a --lease 2h -- true", "a --max-attempts 0 -- true", "a --function-timeout 0s -- true",
        "a --function-timeout 2d -- true", "a --url /events",
    ])
    func `a wrong call ends with 2`(_ call: String) async throws { try await expect(.usage, of: call) }

    @Test func `a program that cannot run is refused before any record`() async throws {
        try await expect(.noSuchProgram, of: "a -- no-such-program")
        try await expect(.cannotRun, of: "a -- /")
    }

    @Test func `a URL keeps its escapes, and has neither a login nor a further line`() throws {
        let url = try FunctionURL("http://[::1]:9000/a%2Fb?c=%20", environment: [:]).destination
        #expect(url.server == Endpoint(host: "::1", port: 9000))
        #expect((url.authority, url.target) == ("[::1]:9000", "/a%2Fb?c=%20"))
        for text in ["ftp://h/", "http://", "http://h:0/", "http://a:b@h/", "http://h/\r\nA: b", "http://h/#a"] {
            #expect(throws: CommandFailure.self) { try FunctionURL(text, environment: [:]) }
        }
    }

    @Test func `a record gets its source, and Lambda's spelling of the identity`() {
        let record = JSONSlice(#"{"dynamodb":{"Type":{"N":"1.10"}},"userIdentity":{"Type":"S","PrincipalId":"p"}}"#)
        #expect(
            LambdaFormat.record(record, from: JSONSlice(string: "a")).description
                == #"{"dynamodb":{"Type":{"N":"1.10"}},"userIdentity":{"type":"S","principalId":"p"},"eventSourceARN":"a"}"#
        )
    }

    @Test(arguments: [
        "", "null", "done\n", "{}", #"{"batchItemFailures": [ ]}"#, #"{"batchItemFailures":null}"#,
        #"{"item":{"batchItemFailures":1}}"#, #"INSERT {'batchItemFailures': {'S': 'batchItemFailures'}}"#,
    ])
    func `output without failures is a success`(_ output: String) {
        #expect(LambdaFormat.outcome(of: Array(output.utf8)) == Self.success)
    }

    @Test func `failures name records by their sequence numbers`() {
        let output: String = #"{"batchItemFailures":[{"itemIdentifier":"100000000000000000084"}]}"#
        #expect(LambdaFormat.outcome(of: Array(output.utf8)) == .returned(failures: [42]))
    }

    @Test(arguments: [
        "1}", "{}}", "[1 2]}", "[", "[]} log", #"[{"itemIdentifier":""}]}"#, #"[{"itemIdentifier":null}]}"#,
        #"[{"id":"100000000000000000084"}]}"#, #"[{"itemIdentifier":"100000000000000000085"}]}"#,
    ])
    func `malformed failures fail the batch`(_ rest: String) {
        #expect(isFailure(LambdaFormat.outcome(of: Array(#"{"batchItemFailures":\#(rest)"#.utf8))))
    }

    @Test(arguments: [
        #"{"BatchItemFailures":[{"ItemIdentifier":"1"}]}"#, #"{"batch_item_failures":[{"item_identifier":"1"}]}"#,
        #"{:batchItemFailures=>[{:itemIdentifier=>"1"}]}"#, #"{"batchItemFailures":[1]}"#.map { "\($0)\0" }.joined(),
    ])
    func `failures in another spelling or in UTF-16 are not a success`(_ output: String) {
        #expect(isFailure(LambdaFormat.outcome(of: Array(output.utf8))))
    }

    @Test(arguments: [(UInt64(42), StreamFailure.refused("no")), (43, .trimmed)])
    func `a refused position is a gap only beyond the end of the stream`(record: UInt64, failure: StreamFailure) async {
        let streams = RemoteStreams(table: "abc", members: RefusingEndpoint())
        await #expect(throws: failure) {
            try await streams.read(after: TriggerPosition(stream: 1, record: record), iterator: nil, limit: 1)
        }
    }

    @Test(arguments: [
        #"{"errorMessage": "boom", "errorType": "RuntimeError", "stackTrace": []}"#,
        "Task timed out after 3.00 seconds",
        "START RequestId: 1\n{\"errorMessage\":\"\",\"errorType\":\"E\"}\n",
        "null{\n    \"StatusCode\": 200,\n    \"FunctionError\": \"Unhandled\"\n}\n",
    ])
    func `a command that prints Lambda's error has failed, whatever its exit status is`(_ output: String) {
        #expect(isFailure(LambdaFormat.outcome(of: Array(output.utf8))))
        let item = #"{"Records":[{"NewImage":{"errorType":{"S":"E"},"errorMessage":{"S":""}}}]}"#
        #expect(LambdaFormat.outcome(of: Array(item.utf8)) == Self.success)
    }

    @Test(arguments: [
        #"{"level":"warn","errorType":"E","errorMessage":"handled"}"#, "item:\nTask timed out after lunch",
        "{\"errorType\":\"E\",\"errorMessage\":\"handled\"}\ndone",
    ])
    func `an error that a command has only logged is not its own`(_ output: String) {
        #expect(LambdaFormat.outcome(of: Array(output.utf8)) == Self.success)
    }

    @Test(arguments: [308, 401, 404, 502, 504] as [UInt])
    func `a gateway's own answer is neither a success nor an attempt`(status: UInt) {
        let outcome = LambdaFormat.outcome(ofStatus: status, hasFunctionError: false, body: Array("<html>".utf8))
        #expect(outcome != Self.success && !isFailure(outcome))
    }

    @Test func `a response fails by its status or by an emulator's error, and throttling is not an attempt`() {
        func outcome(_ status: UInt, _ body: String = "", hasError: Bool = false) -> DeliveryOutcome {
            LambdaFormat.outcome(ofStatus: status, hasFunctionError: hasError, body: Array(body.utf8))
        }
        #expect(outcome(204) == Self.success)
        #expect(outcome(429) == .unavailable("it has responded with the status 429"))
        let errors: [String] = [#"{"errorType":"E","errorMessage":""}"#, "Task timed out after 3.00 seconds"]
        for failure in [outcome(400), outcome(500), outcome(502, errors[0]), outcome(200, hasError: true)]
            + errors.map({ outcome(200, $0) })
        {
            #expect(isFailure(failure))
        }
    }

    @Test func `a key cannot control the terminal`() { #expect(TriggerLog.legible("é\u{1B}\n") == #"é\u{1B}\n"#) }

    private func isFailure(_ outcome: DeliveryOutcome) -> Bool { if case .failed = outcome { true } else { false } }

    private func expect(_ status: CommandSupport.ExitStatus, of call: String) async throws {
        try await StoringNode.run { node in
            let words: [String] = "trigger --node \(node.address) --table abc \(call)".split(separator: " ").map(
                String.init)
            #expect(await toystoreProgram(words).status == status)
        }
    }
}
