import Causality
import Coordinator
import Hashing
import KeyQueries
import NIOCore
import NodeControl
import NodeGate
import RedisCommands
import RowGroups
import StateMachines
import Testing

@testable import NodeRuntime

@Suite(.timeLimit(.minutes(2))) struct ClosedKeyTests {
    @Test func `the gate refuses each operation on a closed key`() async throws {
        let cluster: LocalCluster = try await LocalCluster(1) { _ in }
        let (gate, key): (Gate, ByteBuffer) = (cluster.nodes[0].gate, ClosedKeys.start(of: .head, at: 1))
        let refusal: GateRefusal = .unsupported(ClosedKeys.refusal)
        let requests: [KeyRequest] = [
            .get(GetRequest(key: key)), .put(PutRequest(key: key, content: .tombstone)),
            .atomic(AtomicCommand(AtomicOperation(.delete), on: key)),
        ]
        let queries: [KeyQuery] = [
            .range(RangeRequest(prefix: key)), .changes(ChangesRequest(prefix: key)),
        ]
        for context in [RequestContext(via: .embedded), RequestContext(via: .redis)] {
            for request in requests { #expect(throws: refusal) { try gate.check(request, in: context) } }
            for query in queries { #expect(throws: refusal) { try gate.begin(query, in: context) { _ in } } }
            #expect(throws: refusal) { try gate.perform(.list(ListRequest(prefix: key)), in: context) { _ in } }
            #expect(throws: refusal) { try gate.perform(.explain(key), in: context) { _ in } }
            try gate.admit(ClientOperation(.publish, of: .key(key)), in: context)
        }
        await cluster.stop()
    }

    @Test func `the explanation of a token leaves out the head of a group`() async throws {
        let cluster = try await LocalCluster(1) { _ in }
        let (node, group) = (cluster.nodes[0].server, DatabaseStep.groups[0])
        let pin = GroupRequest(program: CopyRequest(.pin, in: 0, copy: 1).encoded, timeout: .seconds(60))
        let outcome = await withCheckedContinuation { waiter in
            _ = node.groups.perform(pin, on: group) { waiter.resume(returning: $0) }
        }
        #expect(outcome == .done(CopyAnswer().encoded))
        let token = Token(key: GroupKeys.standard.head(of: group)).value
        let explanation = await withCheckedContinuation { waiter in
            node.explain(key: nil, token: token) { waiter.resume(returning: $0) }
        }
        #expect(explanation.key == nil && explanation.versions.isEmpty)
        await cluster.stop()
    }
}
