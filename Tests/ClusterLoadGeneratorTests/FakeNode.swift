import Causality
import ClusterLoadGenerator
import Coordinator
import KeyQueries
import Logging
import NIOCore
import NIOPosix
import RPC
import RPCFraming
import StateMachines
import Synchronization

/// Responds to requests like a node, but stores nothing except how often each key was written.
final class FakeNode: Sendable {
    /// How the node responds.
    enum Manner: Sendable {
        /// Every put succeeds; a get finds nothing.
        case proper
        /// Every request fails for this reason.
        case failing(RequestFailure)
        /// No response until this time after the first request, and then all at once.
        case stalling(TimeAmount)
        /// No response.
        case silent
        /// The connection is closed at the request with this number, once.
        case hangingUp(after: Int)
        /// Every response is malformed.
        case babbling
        /// As `proper`, but a scan finds only the key with this number.
        case listing(only: Int)
    }

    let endpoint: Endpoint
    private let listener: RPCListener
    private let group: MultiThreadedEventLoopGroup
    private let memory: Memory

    /// The state that all connections share.
    final class Memory: Sendable {
        let keys = Mutex<[String: Int]>([:])
        let requests = Atomic(0)
        let largestBatch = Mutex(0)
        let putsWithContext = Atomic(0)
    }

    init(_ manner: Manner) async throws {
        let memory = Memory()
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let hello = try Hello(role: .peer, nodeID: NodeID(high: 1, low: 2), clusterName: "fake")
        self.memory = memory
        self.group = group
        listener = try await RPCListener.bind(
            to: Endpoint(host: "127.0.0.1", port: 0),
            acceptor: RPCAcceptor(hello: hello) { _ in FakeNodeConnection(manner, memory) }, group: group)
        endpoint = listener.endpoint
    }

    static var logger: Logger { Logger(label: "fake") { _ in SwiftLogNoOpLogHandler() } }

    /// The number of writes of each key.
    var writes: [String: Int] { memory.keys.withLock { $0 } }
    /// The number of received requests.
    var requests: Int { memory.requests.load(ordering: .relaxed) }
    var putsWithContext: Int { memory.putsWithContext.load(ordering: .relaxed) }
    /// The most requests that arrived on one connection in one read.
    var largestBatch: Int { memory.largestBatch.withLock { $0 } }

    func stop() async {
        await listener.close()
        try? await group.shutdownGracefully()
    }
}

/// Runs a load test against a fake node.
func withLoad<Result: Sendable>(
    _ manner: FakeNode.Manner, _ plan: (inout LoadPlan) -> Void, _ body: (LoadRun, FakeNode) async throws -> Result
) async throws -> Result {
    let node = try await FakeNode(manner)
    var chosen = LoadPlan(targets: [node.endpoint])
    chosen.connections = 3
    chosen.warmup = .zero
    chosen.duration = .milliseconds(200)
    plan(&chosen)
    let run = try await LoadRun.open(chosen, logger: FakeNode.logger)
    let result = try await body(run, node)
    await run.close()
    await node.stop()
    return result
}

extension LoadRun {
    /// Measures until the node has received this many requests. The plan needs a duration that does not end before.
    func measure(until node: FakeNode, hasReceived count: Int) async throws -> LoadResult {
        async let result = measure()
        do {
            defer { stop() }
            // How many requests fit into a fixed time depends on the machine.
            while node.requests < count { try await Task.sleep(for: .milliseconds(5)) }
        }
        return await result
    }
}

private final class FakeNodeConnection: RPCConnectionDelegate {
    private let manner: FakeNode.Manner
    private let memory: FakeNode.Memory
    private var stallEnd: NIODeadline?
    private var batch = 0
    private var waiting: [(id: UInt64, response: KeyResponse)] = []

    init(_ manner: FakeNode.Manner, _ memory: FakeNode.Memory) {
        self.manner = manner
        self.memory = memory
    }

    func connection(_ connection: RPCConnection, received frame: Frame) {
        batch += 1
        memory.largestBatch.withLock { $0 = max($0, batch) }
        let number = memory.requests.add(1, ordering: .relaxed).newValue
        if case .listing(let only) = manner, frame.kind == .keys { return list(only, frame.requestID, connection) }
        var payload = frame.payload
        guard let request = try? KeyRequest(decoding: &payload) else { return connection.close() }
        var response = KeyResponse.absent
        if case .put(let put) = request {
            memory.keys.withLock { $0[String(buffer: put.key), default: 0] += 1 }
            if case .seen = put.seeing { memory.putsWithContext.add(1, ordering: .relaxed) }
            response = .written(
                dot: Dot(actor: ActorID(node: NodeID(high: 1, low: 2), epoch: 1), counter: 1), object: nil)
        }
        switch manner {
        case .proper, .listing: reply(response, frame.requestID, connection)
        case .failing(let failure): reply(.failed(failure), frame.requestID, connection)
        case .silent: break
        case .babbling:
            _ = connection.send(
                kind: .request, flags: .reply, requestID: frame.requestID, payload: ByteBuffer(bytes: [99]))
        case .hangingUp(let last):
            if number == last {
                connection.close()
            } else {
                reply(response, frame.requestID, connection)
            }
        case .stalling(let time):
            let end = stallEnd ?? .now() + time
            guard NIODeadline.now() < end else { return reply(response, frame.requestID, connection) }
            waiting.append((frame.requestID, response))
            guard stallEnd == nil else { return }
            stallEnd = end
            connection.eventLoop.assumeIsolated().scheduleTask(deadline: end) {
                for (id, response) in self.waiting {
                    self.reply(response, id, connection)
                }
                self.waiting = []
                connection.flush()
            }
        }
    }

    func connectionReadComplete(_ connection: RPCConnection) {
        // The responses to this read are sent now.
        batch = 0
    }

    func connectionClosed(_ connection: RPCConnection, reason: ConnectionCloseReason) {}

    private func list(_ key: Int, _ id: UInt64, _ connection: RPCConnection) {
        var (page, object) = (ListedRange(time: 0), Object())
        object.write(
            .value(ByteBuffer(), contentType: ""), timestamp: .zero, seeing: .seen(CausalContext()),
            as: ActorID(node: NodeID(high: 1, low: 2), epoch: 1))
        page.entries = [KeyState(key: RequestMaker.key(key, prefix: LoadPlan(targets: []).prefix), object: object)]
        _ = connection.send(kind: .keys, flags: .reply, requestID: id) { QueryAnswer.range(page).encode(into: &$0) }
    }

    private func reply(_ response: KeyResponse, _ id: UInt64, _ connection: RPCConnection) {
        _ = connection.send(kind: .request, flags: .reply, requestID: id) {
            response.encode(into: &$0)
        }
    }
}
