import AccessControl
import Causality
import ClusterClient
import Coordinator
import LoadControl
import NIOCore
import NIOPosix
import NodeControl
import NodeGate
import NodeRuntime
import RPC
import RPCFraming
import StateMachines
import Testing

@testable import Toystore

/// Keeps the window of a node with one event loop full, and its reserve too, until it is released.
private struct Blockade {
    private let traffic: Traffic
    private var held: [(line: WaitingLine, pass: WaitingLine.Pass)] = []

    init(of node: ServedNode) async throws {
        let gate = node.embedded.server.gate
        traffic = try #require(gate.traffic)
        try hold(units: 4096, at: gate)
        // The window grows once in each round of 50 ms. At its ceiling, it cannot make room by growing.
        while traffic.read(\.limit) < 4096 {
            traffic.end(.eventLoop(PeerAnswers()), lasting: 0)
            try await Task.sleep(for: .milliseconds(10))
        }
        try hold(units: 1024, at: gate)
    }

    private mutating func hold(units: Int, at gate: Gate) throws {
        let line = try #require(gate.openLine(on: MultiThreadedEventLoopGroup.singleton.next()))
        let value = ByteBuffer(repeating: 0, count: (units - 1) << 13)
        let put = PutRequest(key: ByteBuffer(string: "k"), content: .value(value, contentType: ""))
        guard case .open(let pass) = line.enter(.put(put), in: RequestContext(via: .rpc), later: { { _, _ in } }) else {
            throw CancellationError()
        }
        held.append((line, pass))
    }

    /// Polls until this many requests wait, and returns how many do a little later.
    @discardableResult
    func awaitWaiting(_ count: Int) async throws -> Int {
        while traffic.read(\.waitingCount) < count { try await Task.sleep(for: .milliseconds(5)) }
        // No event shows that a connection has stopped reading, so one that goes on gets the time to do so. The
        // requests have then also waited long enough for their timeouts to show it.
        try await Task.sleep(for: .milliseconds(100))
        return traffic.read(\.waitingCount)
    }

    func leased() -> Blockade {
        var copy = self
        copy.held = held.map { (line: $0.line, pass: $0.pass.leased()) }
        return copy
    }

    func release() {
        for (line, pass) in held {
            pass.finish(with: .absent)
            line.close()
        }
    }
}

extension ServedNode {
    /// Writes a value at each interface at once, and returns the answers.
    fileprivate func putEverywhere(byteCount: Int) async throws -> [String] {
        let value = String(repeating: "v", count: byteCount)
        let put = PutRequest(
            key: ByteBuffer(string: "rpc"), content: .value(ByteBuffer(string: value), contentType: ""))
        async let byHTTP = http("PUT /v1/kv/http", body: value)
        async let byRedis = exchange(
            "*3\r\n$3\r\nSET\r\n$5\r\nredis\r\n$\(byteCount)\r\n\(value)\r\nPING\r\nQUIT\r\n", at: redisPort)
        async let byRPC = rpc(.request) { KeyRequest.put(put).encode(into: &$0) }
        var embeddedAnswer = "written"
        do { try await embedded.put(value, for: "embedded") } catch { embeddedAnswer = "\(error)" }
        var payload = try await byRPC.payload
        return try await [byHTTP, byRedis, "\(KeyResponse(decoding: &payload))", embeddedAnswer]
    }
}

@Suite(.timeLimit(.minutes(1))) struct OverloadTests {
    private func run(
        timeout: Duration, memoryLimit: Int? = nil, _ body: (ServedNode, Blockade) async throws -> Void
    ) async throws {
        try await ServedNode.run {
            ($0.eventLoops, $0.timeout, $0.memoryLimit) = (1, timeout, memoryLimit)
        } _: {
            node in
            try await body(node, Blockade(of: node))
            // Nothing is left in service, and only the line of the program is open. Connections close after their
            // responses, so this polls, and a leak ends at the time limit.
            let traffic = try #require(node.embedded.server.gate.traffic)
            while traffic.read({ $0.inService > 0 || $0.connectionCount > 1 }) {
                try await Task.sleep(for: .milliseconds(5))
            }
        }
    }

    /// The larger size waits before it is read.
    @Test(arguments: [10, 1 << 19])
    func `a write waits for room at every interface, and then succeeds`(byteCount: Int) async throws {
        try await run(timeout: .seconds(60)) { node, blockade in
            async let answers = node.putEverywhere(byteCount: byteCount)
            try await blockade.awaitWaiting(4)
            #expect(try await node.http("GET /healthz").hasPrefix("HTTP/1.1 200"))
            blockade.release()
            for (answer, start) in zip(try await answers, ["HTTP/1.1 204", "+OK\r\n+PONG", "written", "written"]) {
                #expect(answer.hasPrefix(start), "\(answer.prefix(300))")
            }
            for key in ["http", "redis", "rpc", "embedded"] {
                #expect(try await node.redis("STRLEN \(key)").hasPrefix(":\(byteCount)\r\n"))
            }
        }
    }

    @Test(arguments: [10, 1 << 19])
    func `a write that finds no room is refused as not applied, and its connection goes on`(byteCount: Int) async throws
    {
        try await run(timeout: .seconds(2)) { node, blockade in
            let answers = try await node.putEverywhere(byteCount: byteCount)
            #expect(answers[0].hasPrefix("HTTP/1.1 503") && answers[0].lowercased().contains("retry-after: 1\r\n"))
            #expect(answers[0].contains(#""outcome":"not-applied""#))
            #expect(answers[1] == "-TRYAGAIN the node is overloaded; try again in 1000 ms\r\n+PONG\r\n+OK\r\n")
            #expect(answers[2...].allSatisfy { $0.contains("overloaded") }, "\(answers[2...])")
            blockade.release()
            for key in ["http", "redis", "rpc", "embedded"] {
                let read = try await node.embedded.get(key, options: RequestOptions(timeout: 60_000_000_000))
                #expect(read.values.isEmpty, "\(key)")
            }
            let metrics = try await node.http("GET /metrics")
            #expect(metrics.contains(#"interface="redis",outcome="busy"} 1"#))
        }
    }

    @Test func `a large command that is refused inside MULTI discards the transaction`() async throws {
        try await run(timeout: .milliseconds(200)) { node, blockade in
            let value = String(repeating: "v", count: 1 << 20)
            let answer = try await node.exchange(
                "MULTI\r\nSET k a\r\n*4\r\n$3\r\nSET\r\n$1\r\nk\r\n$\(1 << 20)\r\n\(value)\r\n$2\r\nXX\r\nEXEC\r\nQUIT\r\n",
                at: node.redisPort)
            #expect(
                answer.split(separator: "\r\n").map { $0.prefix(7) } == ["+OK", "+QUEUED", "-TRYAGA", "-EXECAB", "+OK"])
            blockade.release()
        }
    }

    /// With this limit, 512 small requests are a connection's share, and 1,024 fill the memory for all that wait.
    @Test func `the requests of a client beyond its share are not read, and none is refused`() async throws {
        try await run(timeout: .seconds(60), memoryLimit: 32 << 20) { node, blockade in
            let client = try ToystoreClient(nodes: [node.embedded.server.endpoint])
            let running = Task { await client.run() }
            defer { running.cancel() }
            try await withThrowingTaskGroup(of: Void.self) { group in
                let options = RequestOptions(timeout: 60_000_000_000)
                for _ in 0..<2000 {
                    group.addTask {
                        _ = try await client.perform(GetRequest(key: ByteBuffer(string: "k"), options: options))
                    }
                }
                #expect(try await blockade.awaitWaiting(513) < 520)
                blockade.release()
                try await group.waitForAll()
            }
        }
    }

    @Test func `a Redis pipeline beyond its share is not read`() async throws {
        try await run(timeout: .seconds(60), memoryLimit: 32 << 20) { node, blockade in
            let set = "*3\r\n$3\r\nSET\r\n$1\r\n%\r\n$100000\r\n\(String(repeating: "v", count: 100_000))\r\n"
            let commands = "abcdefghijklmnop".map { set.replacing("%", with: String($0)) }.joined()
            async let answer = node.exchange(commands + "QUIT\r\n", at: node.redisPort)
            #expect(try await blockade.awaitWaiting(6) == 6)
            blockade.release()
            let replies = try await answer.split(separator: "\r\n")
            #expect(replies.count == 17 && !replies.contains { $0.hasPrefix("-TRYAGAIN") })
        }
    }

    @Test(arguments: [true, false])
    func `each request of a series counts while it waits, and gets one response`(findsRoom: Bool) async throws {
        try await run(timeout: .seconds(60)) { node, blockade in
            let gate = node.embedded.server.gate
            let line = try #require(gate.openLine(on: MultiThreadedEventLoopGroup.singleton.next()))
            defer { line.close() }
            var series = RequestSeries()
            for tag in 0..<40 { _ = series.append(.get(GetRequest(key: ByteBuffer(string: "k"))), tag: tag) }
            let (responses, report) = AsyncStream.makeStream(of: TaggedResponse.self)
            gate.serve(series, in: RequestContext(via: .redis, in: line), for: StreamedResponses(to: report))
            #expect(try await blockade.awaitWaiting(40) == 40)
            #expect(line.seriesLimit == 24)
            if !findsRoom { line.close() }
            blockade.release()
            let all = await responses.prefix(40).reduce(into: []) { $0.append($1) }
            let expected: KeyResponse = findsRoom ? .absent : .failed(.busy(retryAfterMilliseconds: 1000))
            #expect(all.map(\.tag).sorted() == Array(0..<40))
            #expect(all.allSatisfy { $0.response == expected })
        }
    }

    @Test func `a client that expects 100 Continue gets it when its body has room`() async throws {
        try await run(timeout: .seconds(60)) { node, blockade in
            async let answer = node.http(
                "PUT /v1/kv/k", fields: "Expect: 100-continue\r\n", body: String(repeating: "v", count: 1 << 20))
            try await blockade.awaitWaiting(1)
            blockade.release()
            #expect(try await answer.hasPrefix("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 204"))
        }
    }

    @Test func `tokens take turns, and a request begins with what is left of its timeout`() async throws {
        try await run(timeout: .seconds(60)) { node, blockade in
            let (begun, report) = AsyncStream.makeStream(of: (name: String, timeout: Int64?).self)
            let loop = MultiThreadedEventLoopGroup.singleton.next()
            let tokens = ["a", "b"].map {
                ActiveToken(AccessToken(id: AccessTokenID(number: 1), name: $0, grants: Grants()))
            }
            var lines: [WaitingLine] = []
            for token in [tokens[0], tokens[0], tokens[0], tokens[1]] {
                let line = try #require(node.embedded.server.gate.openLine(on: loop))
                lines.append(line)
                let context = RequestContext(via: .rpc, by: Requester(.token(token), at: ""))
                _ = line.enter(.get(GetRequest(key: ByteBuffer(string: "k"))), in: context) {
                    { passage, request in
                        if case .open(let pass) = passage { pass.finish(with: .absent) }
                        report.yield((token.record.name, request.timeout))
                    }
                }
            }
            try await blockade.awaitWaiting(4)
            blockade.release()
            let order = await begun.prefix(4).reduce(into: []) { $0.append($1) }
            #expect(order[..<2].map(\.name).sorted() == ["a", "b"])
            #expect(order.allSatisfy { (1...59_900_000_000).contains($0.timeout ?? 0) })
            for line in lines { line.close() }
        }
    }

    @Test func `a gate that closes refuses what waits, as a node that stops`() async throws {
        try await run(timeout: .seconds(60)) { node, blockade in
            async let answer = node.redis("GET k")
            try await blockade.awaitWaiting(1)
            node.embedded.server.gate.close()
            #expect(try await answer.hasPrefix("-CLUSTERDOWN"))
            blockade.release()
        }
    }

    @Test func `a congested node says so to its peers`() async throws {
        try await ServedNode.run {
            $0.eventLoops = 1
        } _: { node in
            let traffic = try #require(node.embedded.server.gate.traffic)
            let hello = try Hello(
                role: .peer, nodeID: NodeID(high: 7, low: 7), clusterName: "toystore", features: .localQuorums)
            let connection = try await RPCClientConnection.connect(
                to: node.embedded.server.endpoint, with: PeerDialer(as: hello),
                on: MultiThreadedEventLoopGroup.singleton.next())
            var (question, flagged, congested) = (ByteBuffer(), 0, 0)
            PeerRequest.time.encode(into: &question)
            // Congestion ends after 100 ms, so a slow call may miss it.
            while congested < 5 || flagged == 0 {
                if traffic.end(.eventLoop(PeerAnswers()), lasting: 1_000_000_000) { congested += 1 }
                let answer = try await connection.call(.replica, payload: question, timeout: .seconds(30))
                if answer.flags.contains(.congestion) { flagged += 1 }
            }
            #expect(flagged > 0)
            await connection.close()
        }
    }

    @Test func `a large frame of a client for a group is not read without room`() async throws {
        try await run(timeout: .milliseconds(200)) { node, blockade in
            var payload = try await node.rpc(.group) { $0.writeRepeatingByte(0xFF, count: 1 << 20) }.payload
            let failure = try RequestFailure(decoding: &payload)
            #expect(failure == .busy(retryAfterMilliseconds: 1000))
            blockade.release()
        }
    }

    @Test func `leased passes give their room to a request that waits, and only once`() async throws {
        try await run(timeout: .seconds(60)) { node, blockade in
            let leased = blockade.leased()
            #expect(try await node.redis("EXISTS k").hasPrefix(":0\r\n"))
            leased.release()
            let traffic = try #require(node.embedded.server.gate.traffic)
            let inService = traffic.read(\.inService)
            #expect(inService >= 0)
        }
    }
}

private final class StreamedResponses: SeriesCaller {
    private let report: AsyncStream<TaggedResponse>.Continuation

    init(to report: AsyncStream<TaggedResponse>.Continuation) {
        self.report = report
    }

    func receive(_ responses: [TaggedResponse]) {
        for response in responses { report.yield(response) }
    }
}
