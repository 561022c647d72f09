import Coordinator
import NIOCore
import NIOPosix
import NodeControl
import StateMachines
import Testing

@testable import NodeRuntime

/// Callers that are on the event loop of a shard already.
@Suite(.timeLimit(.minutes(1))) struct LocalCallTests {
    private static func get(_ key: String) -> KeyRequest { .get(GetRequest(key: ByteBuffer(string: key))) }

    @Test func `a completion can send the next request, thousands of times`() async throws {
        let cluster = try await LocalCluster(1)
        let node = cluster.nodes[0]
        let (responses, report) = AsyncStream.makeStream(of: KeyResponse.self)
        @Sendable func ask(_ left: Int) {
            // An empty key fails without the store.
            node.service.perform(Self.get(left.isMultiple(of: 100) ? "key" : ""), via: .embedded) { response in
                report.yield(response)
                if left > 1 { ask(left - 1) } else { report.finish() }
            }
        }
        node.group.next().execute { ask(5000) }
        let all = await responses.reduce(into: [KeyResponse]()) { $0.append($1) }
        #expect(all.count == 5000 && all.count { $0 == .absent } == 50)
        await cluster.stop()
    }

    @Test func `more reads than one group are all answered, each with its own key`() async throws {
        let cluster = try await LocalCluster(1)
        let node = cluster.nodes[0]
        for number in stride(from: 0, to: 100, by: 3) { _ = await node.put("\(number)", "value") }
        let (responses, report) = AsyncStream.makeStream(of: (Int, KeyResponse).self)
        node.group.next().execute {
            for number in 0..<100 {
                node.service.perform(Self.get("\(number)"), via: .embedded) { report.yield((number, $0)) }
            }
        }
        for await (number, response) in responses.prefix(100) {
            #expect((response == .absent) == !number.isMultiple(of: 3), "\(number)")
        }
        await cluster.stop()
    }

    @Test(arguments: [true, false])
    func `series that exceed a batch get their own responses, from any thread`(isOnLoop: Bool) async throws {
        let cluster = try await LocalCluster(1)
        let node = cluster.nodes[0]
        for number in stride(from: 0, to: 300, by: 7) { _ = await node.put("\(number)", "value") }
        let (responses, report) = AsyncStream.makeStream(of: (Int, TaggedResponse).self)
        let shard = node.server.shards[0]
        @Sendable func ask() {
            for first in stride(from: 0, to: 300, by: 50) {
                let series = (0..<50).map { TaggedRequest(Self.get("\(first + $0)"), tag: $0) }
                shard.serve(series[...], via: .redis, for: Sender(first: first, report: report))
            }
        }
        if isOnLoop { shard.eventLoop.execute(ask) } else { ask() }
        let all = await responses.prefix(300).reduce(into: [Int: Bool]()) {
            $0[$1.0 + $1.1.tag] = $1.1.response != .absent
        }
        #expect(all == Dictionary(uniqueKeysWithValues: (0..<300).map { ($0, $0.isMultiple(of: 7)) }))
        await cluster.stop()
    }

    @Test func `a shard that has stopped refuses them`() async throws {
        let cluster = try await LocalCluster(1)
        let shard = cluster.nodes[0].server.shards[0]
        try await shard.stop().get()
        let response = await withCheckedContinuation { done in
            shard.eventLoop.execute {
                shard.serve(Self.get("key"), via: .embedded) { done.resume(returning: $0) }
            }
        }
        #expect(response == .failed(.unavailable(required: 1, available: 0, missing: [], outcome: .notApplied)))
        await cluster.stop()
    }
}

private final class Sender: SeriesCaller {
    private let first: Int
    private let report: AsyncStream<(Int, TaggedResponse)>.Continuation

    init(first: Int, report: AsyncStream<(Int, TaggedResponse)>.Continuation) {
        self.first = first
        self.report = report
    }

    func receive(_ responses: [TaggedResponse]) {
        for response in responses { report.yield((first, response)) }
    }
}
