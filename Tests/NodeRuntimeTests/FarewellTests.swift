import Causality
import Coordinator
import Dispatch
import NIOCore
import NIOPosix
import NodeRuntime
import RPC
import StateMachines
import Synchronization
import Testing
import WireFormat

@Suite("A node that is stopped under load", .serialized, .timeLimit(.minutes(1)))
struct FarewellTests {
    private static func put(_ key: String, _ options: RequestOptions = RequestOptions()) -> Request {
        let content = Sibling.Content.value(ByteBuffer(string: "value"), contentType: "")
        return .put(
            PutRequest(key: ByteBuffer(string: key), content: content, seeing: .seen(CausalContext()), options: options)
        )
    }

    /// Stops a node while 16 writers each repeat `write` with new keys, until the node is gone.
    private func stop(_ node: NodeServer, during write: @escaping @Sendable (String) async -> Void) async {
        let hasStopped = Atomic(false)
        let (progress, report) = AsyncStream.makeStream(of: Void.self)
        await withTaskGroup { group in
            for writer in 0..<16 {
                group.addTask { @Sendable in
                    var number = 0
                    while !hasStopped.load(ordering: .relaxed) {
                        await write("\(writer)-\(number)")
                        number += 1
                        if number == 10 { report.yield() }
                    }
                }
            }
            for await _ in progress.prefix(1) {}
            await node.stop()
            hasStopped.store(true, ordering: .relaxed)
        }
    }

    @Test func `no write of another node fails, and none is applied twice`() async throws {
        let cluster = try await LocalCluster(3)
        let node = cluster.nodes[1]
        let keys = Mutex<[String]>([])
        await stop(cluster.nodes[0]) { key in
            let response = await node.serve(Self.put(key))
            if case .failed(let failure) = response { Issue.record("\(key): \(failure)") }
            keys.withLock { $0.append(key) }
        }
        for key in keys.withLock({ $0.suffix(200) }) { #expect(await node.get(key) == ["value"]) }
        await cluster.stop()
    }

    /// Reports the IDs of the responses on a connection.
    private final class Listener: RPCConnectionDelegate {
        let report: AsyncStream<UInt64>.Continuation

        init(_ report: AsyncStream<UInt64>.Continuation) { self.report = report }

        func connection(_ connection: RPCConnection, received frame: Frame) { report.yield(frame.requestID) }
        func connectionClosed(_ connection: RPCConnection, reason: ConnectionCloseReason) { report.finish() }
    }

    @Test(arguments: [true, false], [true, false])
    func `a client gets a farewell if it reads one, and has all its responses`(reads: Bool, waits: Bool) async throws {
        let cluster = try await LocalCluster(2)
        // The other node stands still, so a write waits for it.
        let gate = DispatchSemaphore(value: 0)
        let loops = Array(cluster.nodes[1].group.makeIterator())
        for loop in loops { loop.execute { gate.wait() } }
        let hello = try Hello(role: .client, clusterName: "", features: reads ? [.extensions, .farewell] : .extensions)
        let (responses, report) = AsyncStream.makeStream(of: UInt64.self)
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        loop.execute {
            let connection = RPCConnection.connect(
                to: cluster.nodes[0].endpoint, with: PeerDialer(as: hello), on: loop, delegate: Listener(report))
            let options = RequestOptions(write: .all, sloppy: false, timeout: 50_000_000_000)
            if waits { _ = connection.send(kind: .request, requestID: 1, Self.put("key", options).encode) }
            _ = connection.send(kind: .request, requestID: 2, Self.put("").encode)
        }
        var ids = responses.makeAsyncIterator()
        #expect(await ids.next() == 2)
        await cluster.nodes[0].stop(grace: .milliseconds(50))
        #expect((await ids.next() == FrameHeader.farewellID) == (reads && !waits))
        for _ in loops { gate.signal() }
        await cluster.stop()
    }
}
