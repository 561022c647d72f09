import ClusterClient
import FoundationEssentials
import NIOCore
import NodeControl
import NodeGate
import NodeRuntime
import Synchronization
import Testing

@testable import Toystore

/// A policy that records what it is asked.
private final class RecordingPolicy: Sendable {
    typealias Entry = (operation: ClientOperation, context: RequestContext)

    let refusal = Mutex<GateRefusal?>(nil)
    private let entries = Mutex<[Entry]>([])

    /// Returns what was recorded since the last call.
    func take() -> [Entry] {
        entries.withLock { entries in
            defer { entries = [] }
            return entries
        }
    }

    func install(in configuration: inout ServerConfiguration) {
        configuration.policy = { operation, context in
            self.entries.withLock { $0.append((operation, context)) }
            return self.refusal.withLock { $0 }
        }
    }
}

@Suite(.timeLimit(.minutes(2))) struct GateTests {
    private let policy = RecordingPolicy()

    /// One member reads directly for the embedding program. Two forward and replicate, and share the policy.
    @Test(arguments: [1, 2])
    func `every operation of a client passes once, and nothing that nodes send each other`(members: Int) async throws {
        try await ServedNode.run(members: members, configure: policy.install) { node in
            #expect(policy.take().isEmpty, "a join is not an operation of a client")
            for visit in Visit.all {
                try await node.embedded.put("old", for: "k")
                _ = policy.take()
                let answer = try await visit.run(node)
                let entries = policy.take()
                let comment: Comment = "\(visit.interface) \(visit.name): \(answer.prefix(300))"
                #expect(entries.count == visit.operations.count, comment)
                #expect(Set(entries.map(\.operation)) == Set(visit.operations), comment)
                for (_, context) in entries {
                    #expect(context.interface == visit.interface, comment)
                    #expect(context.principal == (visit.interface == .embedded ? .program : .anonymous), comment)
                }
            }
        }
    }

    @Test func `each request of a pipeline is checked with its own key, and gets its own reply`() async throws {
        let denied = [150, 151, 170, 199]
        let keys = denied.map { ClientOperation.Keys.key(ByteBuffer(string: "k\($0)")) }
        try await ServedNode.run {
            $0.policy = { operation, _ in keys.contains { $0 == operation.keys } ? .denied("no") : nil }
        } _: { node in
            let sets = (0..<200).map { "SET k\($0) \(100 + $0)" }
            let gets = (0..<200).map { "GET k\($0)" }
            let written = (0..<200).map { denied.contains($0) ? "-NOPERM no\r\n" : "+OK\r\n" }
            let read = (0..<200).map { denied.contains($0) ? "-NOPERM no\r\n" : "$3\r\n\(100 + $0)\r\n" }
            let expected = (written + read).joined() + "+OK\r\n"
            let answer = try await node.redis((sets + gets).joined(separator: "\r\n"))
            #expect(answer == expected)
        }
    }

    @Test func `each interface reports a refusal, and the operation has no effect`() async throws {
        try await ServedNode.run(configure: policy.install) { node in
            try await node.embedded.put("old", for: "k")
            policy.refusal.withLock { $0 = .denied("not today") }
            for visit in Visit.all {
                let answer = try await visit.run(node)
                let isRefused = answer.contains(visit.name.hasPrefix("HEAD") ? "403 Forbidden" : "not today")
                #expect(isRefused == !visit.operations.isEmpty, "\(visit.interface) \(visit.name): \(answer)")
            }
            let response = try await node.http("PUT /v1/kv/k")
            #expect(response.hasPrefix("HTTP/1.1 403 ") && response.contains(#""outcome":"not-applied""#))
            #expect(try await node.redis("SET k 1") == "-NOPERM not today\r\n+OK\r\n")
            policy.refusal.withLock { $0 = nil }
            #expect(try await node.embedded.get("k").values.map(\.text) == ["old"])
            let metrics = try await node.http("GET /metrics").split(separator: "\n")
            let puts = metrics.filter { $0.hasPrefix(#"toystore_requests_total{operation="put""#) }
            #expect(puts.compactMap { Int($0.split(separator: " ")[1]) }.reduce(0, +) == 1)
            #expect(metrics.contains("toystore_internal_requests_total 0"))
        }
    }

    @Test func `a closed gate refuses the operations on data at every interface, and no others`() async throws {
        try await ServedNode.run(configure: policy.install) { node in
            node.embedded.server.gate.close()
            for visit in Visit.all {
                let answer = try await visit.run(node)
                let isRefused =
                    answer.contains("0 can be reached") || answer.contains("this node is stopping")
                    || answer == "\(ClientFailure.closed)"
                let isOnData = visit.operations.contains {
                    [.get, .put, .delete, .list, .watch, .publish, .subscribe].contains($0.kind)
                }
                #expect(isRefused == isOnData, "\(visit.interface) \(visit.name): \(answer.prefix(300))")
            }
            #expect(try await node.http("GET /v1/kv/k").hasPrefix("HTTP/1.1 503 "))
            #expect(try await node.redis("GET k").hasPrefix("-CLUSTERDOWN "))
        }
    }

    @Test func `a stop closes the gate`() async throws {
        let node = try await ToystoreNode.start(.inMemory(), logger: ServedNode.logger)
        await node.stop()
        #expect(throws: GateRefusal.stopping) {
            try node.server.gate.admit(Visit.operation(.put), in: RequestContext(via: .rpc))
        }
    }

    @Test func `the visits have every kind of operation, and every route of HTTP`() async throws {
        #expect(Set(Visit.all.flatMap(\.operations).map(\.kind)) == Set(ClientOperation.Kind.allCases))
        struct Document: Decodable {
            struct Path: Decodable {}
            var paths: [String: Path]
        }
        try await ServedNode.run(configure: policy.install) { node in
            let body = try await node.http("GET /openapi.json").drop { $0 != "{" }
            let routes = try JSONDecoder().decode(Document.self, from: Data(body.utf8)).paths.keys
            let visited = Visit.all.filter { $0.interface == .http }.map { visit in
                String(visit.name.drop { $0 != "/" }.prefix { $0 != "?" })
            }
            #expect(Set(routes.map { $0.replacing("{key}", with: "k") }) == Set(visited))
        }
    }

    @Test func `a node without an archive refuses CreateBackup with the name of the setting`() async throws {
        try await ServedNode.run(configure: policy.install) { node in
            let answer = try await node.http(
                "POST /", fields: "X-Amz-Target: DynamoDB_20120810.CreateBackup\r\n",
                body: #"{"TableName":"kept","BackupName":"old"}"#)
            #expect(answer.contains("#UnknownOperationException") && answer.contains("--archive"), "\(answer)")
        }
    }
}
