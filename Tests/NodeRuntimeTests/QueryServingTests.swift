import Coordinator
import Foundation
import KeyQueries
import NIOCore
import NIOPosix
import NodeControl
import NodeGate
import NodeMetrics
import NodeRequests
import RPC
import RPCFraming
import Ring
import StateMachines
import Testing

@testable import NodeRuntime

extension RPCClientConnection {
    fileprivate func answer(to request: ChangesRequest) async throws -> QueryAnswer {
        var payload = ByteBuffer()
        KeyQuery.changes(request).encode(into: &payload)
        let frame = try await call(.keys, payload: payload, timeout: .seconds(60))
        payload = frame.payload
        return try frame.flags.contains(.failure)
            ? .failed(RequestFailure(decoding: &payload)) : QueryAnswer(decoding: &payload)
    }

    /// Returns a request that waits for the next change of any key.
    fileprivate func waitingRequest() async throws -> ChangesRequest {
        guard case .changes(let page) = try await answer(to: ChangesRequest()) else { throw CancellationError() }
        return ChangesRequest(cursor: page.cursor, wait: ChangesRequest.waitLimit)
    }
}

extension NodeServer {
    fileprivate func connect(on eventLoop: any EventLoop) async throws -> RPCClientConnection {
        try await RPCClientConnection.connect(
            to: endpoint, with: PeerDialer(as: Hello(role: .client, nodeID: .zero, clusterName: "toystore")),
            on: eventLoop)
    }

    fileprivate func awaitConsumers(_ count: Int) async throws {
        while await !metrics().text(in: .prometheus).contains("\ntoystore_consumers \(count)\n") {
            // Each scrape takes time of the event loop that this waits for.
            try await Task.sleep(for: .milliseconds(10))
        }
    }

    /// Publishes messages of a size in one turn of the event loop, so that no member can answer in between.
    fileprivate func publish(_ count: Int, ofSize size: Int, for audience: ChannelMessage.Audience = .shared) async
        -> [Result<Int, RequestFailure>]
    {
        let message = ChannelMessage(
            channel: ByteBuffer(string: "c"), payload: ByteBuffer(repeating: 1, count: size), for: audience)
        let (results, report) = AsyncStream.makeStream(of: Result<Int, RequestFailure>.self)
        server.control.eventLoop.execute { [gate] in
            for _ in 0..<count {
                try? gate.publish(message, in: RequestContext(via: .redis)) { report.yield($0) }
            }
        }
        return await results.prefix(count).reduce(into: []) { $0.append($1) }
    }
}

@Suite("Feeds and channels of a server", .serialized, .timeLimit(.minutes(1)))
struct QueryServingTests {
    @Test func `the queries of a client end with its connection`() async throws {
        let cluster = try await LocalCluster(1)
        let node = cluster.nodes[0]
        let client = try await node.connect(on: node.group.next())
        let request = try await client.waitingRequest()
        async let answer = try? client.answer(to: request)
        try await node.awaitConsumers(1)
        await client.close()
        try await node.awaitConsumers(0)
        #expect(await answer == nil)
        await cluster.stop()
    }

    @Test func `pages give way to busy before they overflow the connection`() async throws {
        let cluster = try await LocalCluster(1) { $0.connections.keepaliveInterval = .seconds(60) }
        let (node, group) = (cluster.nodes[0], MultiThreadedEventLoopGroup(numberOfThreads: 1))
        let client = try await node.connect(on: group.next())
        let request = try await client.waitingRequest()
        let calls = (0..<96).map { _ in Task { try await client.answer(to: request) } }
        try await node.awaitConsumers(calls.count)

        // The client reads nothing until the node has written all answers.
        let release = await block(group.makeIterator())
        if case .written = await node.put("large", String(repeating: "x", count: 1_000_000)) {
            try? await node.awaitConsumers(0)
        }
        for eventLoop in node.group.makeIterator() { try await eventLoop.submit {}.get() }
        release()

        var (pages, refusals) = (0, 0)
        for call in calls {
            switch try? await call.value {
            case .changes(let page) where page.changes.count == 1: pages += 1
            case .failed(.busy): refusals += 1
            default: break
            }
        }
        #expect(pages >= 8 && refusals > 0 && pages + refusals == calls.count)
        await client.close()
        try await group.shutdownGracefully()
        await cluster.stop()
    }

    @Test func `a publisher learns the subscribers of all members, and is refused while much is on its way`()
        async throws
    {
        let cluster = try await LocalCluster(3)
        for (node, subscribers) in zip(cluster.nodes, [1, 10, 100]) { node.gate.addReceiver { _ in subscribers } }
        // The connections between the members may not be open yet.
        while await cluster.nodes[1].publish(1, ofSize: 1) != [.success(111)] { try Task.checkCancellation() }
        for _ in 1...2 {
            let results = await cluster.nodes[1].publish(10, ofSize: 1 << 20)
            #expect(results.count { $0 == .failure(.busy(retryAfterMilliseconds: 100)) } == 2)
        }
        await cluster.stop()
    }

    @Test func `messages leave room in the connection to a member that does not read`() async throws {
        let cluster = try await LocalCluster(2)
        let (node, other) = (cluster.nodes[0], cluster.nodes[1])
        other.gate.addReceiver { _ in 1 }
        while await node.publish(1, ofSize: 1) != [.success(1)] { try Task.checkCancellation() }
        let (control, others) = (node.server.control, other.server.control)
        let id = try await others.eventLoop.submit { others.machine.view.own }.get()
        let release = await block(other.group.makeIterator())
        var most = 0
        for _ in 1...4 {
            _ = await node.publish(8, ofSize: 1 << 20)
            most = max(most, try await control.eventLoop.submit { control.peers?.queuedByteCount(for: id) ?? 0 }.get())
        }
        #expect(most > 0 && most < ChannelRelay.queueLimit + 2 << 20)
        release()
        await cluster.stop()
    }

    @Test func `messages of the atomic port wait while much is on its way, up to a limit`() async throws {
        let cluster = try await LocalCluster(2)
        let node = cluster.nodes[0]
        cluster.nodes[1].gate.addReceiver { _ in 1 }
        while await node.publish(1, ofSize: 1, for: .atomic) != [.success(1)] { try Task.checkCancellation() }
        // Eight are sent at once, and 64 wait. The second round shows that they have given their room back.
        for (count, refused) in [(74, 2), (10, 0)] {
            let results = await node.publish(count, ofSize: 1 << 20, for: .atomic)
            let sent = results.compactMap { try? $0.get() }
            #expect(sent.count == count - refused, "\(results)")
        }
        await cluster.stop()
    }
}
