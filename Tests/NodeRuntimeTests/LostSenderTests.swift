import NIOCore
import NIOPosix
import RPC
import RPCFraming
import RedisCommands
import StateMachines
import Testing

@testable import NodeRuntime
@testable import RowGroups

@Suite(.timeLimit(.minutes(2))) struct LostSenderTests {
    private func connect(to node: NodeServer) async throws -> RPCClientConnection {
        let hello = try Hello(
            role: .peer, nodeID: NodeID(high: 9, low: 9), clusterName: "toystore", features: .localQuorums)
        return try await RPCClientConnection.connect(
            to: node.endpoint, with: PeerDialer(as: hello), on: MultiThreadedEventLoopGroup.singleton.next())
    }

    private func ask(
        _ kind: GroupQuestion.Kind, in database: Int, call: UInt64 = 1, over connection: RPCClientConnection
    ) async throws -> GroupAnswer.Kind {
        let question = GroupQuestion(
            group: DatabaseStep.groups[database], sender: 1, call: call, acknowledged: [], kind: kind)
        var payload = ByteBuffer()
        question.encode(into: &payload)
        payload = try await connection.call(.group, payload: payload, timeout: .seconds(60)).payload
        return try GroupAnswer(decoding: &payload).kind
    }

    private func pop(in database: Int) -> GroupQuestion.Kind {
        run(DatabaseStep(.call(.command(["BLPOP", "jobs", "30"].map { ByteBuffer(string: $0) })), in: database))
    }

    private func run(_ step: DatabaseStep) -> GroupQuestion.Kind {
        var program = ByteBuffer()
        step.encode(into: &program)
        return .run(
            GroupQuestion.Attempt(
                number: 1, ticket: nil, program: program, age: .zero, patience: .seconds(30), lifetime: .seconds(60)))
    }

    @Test func `the end of a connection dismisses its node's waiters on each event loop that it has asked`()
        async throws
    {
        let cluster = try await LocalCluster(1) { $0.eventLoops = 4 }
        let node = cluster.nodes[0]
        let lasting = try await connect(to: node)
        // Nothing reports that a command waits, so connections keep ending. Their pings rule out silence as the cause.
        let closing = Task {
            while !Task.isCancelled {
                let brief = try await connect(to: node)
                for database in DatabaseStep.databases { _ = try? await ask(.ping, in: database, over: brief) }
                await brief.close()
            }
        }
        for database in DatabaseStep.databases {
            let answer = try? await ask(pop(in: database), in: database, over: lasting)
            #expect(answer == GroupAnswer.Kind.declined(.timeout), "database \(database)")
        }
        closing.cancel()
        _ = await closing.result
        await lasting.close()
        await cluster.stop()
    }

    @Test func `a runner counts the commands that wait for a key, until their sender is lost`() async throws {
        let cluster = try await LocalCluster(1)
        let (workers, asker) = (try await connect(to: cluster.nodes[0]), try await connect(to: cluster.nodes[0]))
        var call: UInt64 = 2
        // The suite's time limit ends this loop if the reply never comes.
        func awaitWaiters(_ wanted: [Reply]) async throws {
            while true {
                call += 1
                let step = DatabaseStep(.waiters, in: 0, options: [.readOnly, .brief])
                guard case .done(let bytes, _) = try await ask(run(step), in: 0, call: call, over: asker) else {
                    continue
                }
                if try StepOutput.all(in: bytes).first?.reply == .array(wanted) { return }
            }
        }
        try await awaitWaiters([])
        var pops: [Task<GroupAnswer.Kind, any Error>] = []
        for count in 1...2 {
            pops.append(Task { try await ask(pop(in: 0), in: 0, call: UInt64(count), over: workers) })
            try await awaitWaiters([.bulk(ByteBuffer(string: "jobs")), .integer(count)])
        }
        await workers.close()
        try await awaitWaiters([])
        for pop in pops { _ = await pop.result }
        await asker.close()
        await cluster.stop()
    }
}
