import Causality
import Coordinator
import Dispatch
import NIOCore
import NIOPosix
import RPC
import RPCFraming
import Synchronization
import Testing

@testable import NodeRuntime
@testable import Toystore

/// A lock that expires while a read waits may still be renewed, so the read must not show it as free.
@Suite("Expiry is judged as of a read's arrival", .timeLimit(.minutes(3)))
struct ExpiryTests {
    private static let get = GetRequest(
        key: ByteBuffer(string: "lock"), options: RequestOptions(read: .all, sloppy: false, timeout: 60_000_000_000))

    @Test func `in the embedded node`() async throws {
        try await withNodes(2) { nodes in
            let result = try await readAcrossExpiry(at: nodes) { try await nodes[0].perform(Self.get) }
            #expect(result.latest?.text == "held")
        }
    }

    @Test func `over RPC`() async throws {
        try await withNodes(2) { nodes in
            let client = try await RPCClientConnection.connect(
                to: nodes[0].server.endpoint, with: PeerDialer(as: Hello(role: .client, clusterName: "toystore")),
                on: MultiThreadedEventLoopGroup.singleton.next())
            let response = try await readAcrossExpiry(at: nodes) { () async throws -> KeyResponse in
                var payload = ByteBuffer()
                KeyRequest.get(Self.get).encode(into: &payload)
                payload = try await client.call(.request, payload: payload, timeout: .seconds(60)).payload
                return try KeyResponse(decoding: &payload)
            }
            await client.close()
            let object: Object? = if case .found(let object) = response { object } else { nil }
            #expect(object?.siblings.map(\.content) == [.value(ByteBuffer(string: "held"), contentType: "")])
        }
    }

    /// Returns the result of a read that reaches the first node before the value expires, and that the second one
    /// answers after that. If the read arrives too late, it is repeated with a longer lifetime, in milliseconds.
    private func readAcrossExpiry<Value: Sendable>(
        at nodes: [ToystoreNode], lifetime: UInt64 = 400, _ read: @escaping @Sendable () async throws -> Value
    ) async throws -> Value {
        let server = nodes[0].server
        func isBusy() -> Bool { server.server.shards.contains { $0.workCount.load(ordering: .relaxed) > 0 } }
        func wait(until isReached: () -> Bool) async throws {
            while !isReached() { try await Task.sleep(for: .milliseconds(5)) }
        }
        let expiry = server.clusterTime() + lifetime
        _ = try await nodes[0].perform(
            PutRequest(
                key: Self.get.key, content: .value(ByteBuffer(string: "held"), contentType: ""),
                expiry: .at(milliseconds: expiry), options: RequestOptions(write: .all, timeout: 60_000_000_000)))
        try await wait { !isBusy() }

        let (gate, loops) = (DispatchSemaphore(value: 0), Array(nodes[1].server.group.makeIterator()))
        for loop in loops {
            await withCheckedContinuation { (blocked: CheckedContinuation<Void, Never>) in
                loop.execute {
                    blocked.resume()
                    gate.wait()
                }
            }
        }
        async let pending = read()
        let isInTime: Bool
        do {
            defer { for _ in loops { gate.signal() } }
            try await wait(until: isBusy)
            isInTime = server.clusterTime() < expiry - lifetime / 2
            try await wait { server.clusterTime() > expiry }
        }
        let result = try await pending
        if isInTime { return result }
        return try await readAcrossExpiry(at: nodes, lifetime: 2 * lifetime, read)
    }
}
