import Coordinator
import Dispatch
import NIOCore
import NIOPosix
import NodeControl
import NodeGate
import NodeRequests
import NodeRuntime
import Testing

@testable import Toystore

@Suite("Gets in a cluster of one", .timeLimit(.minutes(1)))
struct DirectReadTests {
    @Test func `they do not need an event loop, and are counted like others`() async throws {
        try await withNodes(1) { nodes in
            let node = nodes[0]
            try await node.put("hello", for: "greeting")
            try await node.put("gone", for: "brief", timeToLive: .milliseconds(1))
            let gate = DispatchSemaphore(value: 0)
            let loops = Array(node.server.group.makeIterator())
            var count = 3
            do {
                for loop in loops { loop.execute { gate.wait() } }
                defer { for _ in loops { gate.signal() } }
                #expect(try await node.get("greeting").latest?.text == "hello")
                #expect(try await node.get("absent").values.isEmpty)
                while try await node.get("brief").latest != nil { count += 1 }
            }
            #expect(try await node.status().members[0].load?.gets == count)
        }
    }

    @Test func `they need one again as soon as another member has joined`() async throws {
        try await withNodes(2) { nodes in
            try await nodes[0].put("hello", for: "greeting")
            for node in nodes {
                let get = KeyRequest.get(GetRequest(key: ByteBuffer(string: "greeting")))
                let admitted = try node.server.gate.admit(get, in: RequestContext(via: .embedded))
                #expect(node.server.readDirectly(admitted) == nil)
            }
        }
    }
}
