import Causality
import Coordinator
import Ring
import StateMachines
import Testing
import VirtualTime

@testable import ClusterSimulator
@testable import SimulatedNode

/// Programs run beside the store, on nodes whose tasks take time.
@Suite struct ProgramRunTests {
    private let cluster: VirtualCluster
    private let coordinator: Int

    init() throws {
        cluster = try VirtualCluster(seed: 3) { $0.isAsynchronous = true }
        try cluster.add()
        for _ in 1..<3 { try cluster.add(joiningThrough: 0) }
        cluster.rest()
        coordinator = try cluster.owners(of: "k")[0]
    }

    private func increment() throws -> Int {
        let request = KeyRequest.atomic(AtomicCommand(AtomicOperation(.increment(1)), on: ByteBuffer(string: "k")))
        return cluster.submit(try #require(SimulatedProgram.request(like: request)), to: coordinator)
    }

    private func sum(of client: Int) -> String? {
        guard case .returned(let output, _, .some) = cluster.answer(to: client) else { return nil }
        return String(buffer: output)
    }

    @Test func `programs of one key run as tasks, in batches`() throws {
        var runCount = 0
        cluster.onEffects = { _, effects in
            for case .begin(let task) in effects { if case .run = task.work { runCount += 1 } }
        }
        let clients = try (0..<20).map { _ in try increment() }
        cluster.run(.seconds(3))
        #expect(clients.compactMap(sum).compactMap { Int($0) }.sorted() == Array(1...20))
        #expect((1..<20).contains(runCount))
    }

    @Test func `a key has one run at a time, even if its operations time out meanwhile`() throws {
        var runCount = 0
        cluster.onEffects = { _, effects in
            for case .begin(let task) in effects { if case .run = task.work { runCount += 1 } }
        }
        let command = AtomicCommand(AtomicOperation(.increment(1)), on: ByteBuffer(string: "k"), timeout: 200_000_000)
        let request = try #require(SimulatedProgram.request(like: .atomic(command)))
        // Every end of a run is lost, as if the program went on.
        for _ in 0..<10 {
            _ = cluster.submit(request, to: coordinator)
            let end = cluster.now.advanced(by: .milliseconds(300)).nanoseconds
            while let next = cluster.world.schedule.popFirst(until: end) {
                cluster.world.now = max(cluster.world.now, next.time)
                guard case .cluster(let event) = next.event else { continue }
                if case .host(.node(.finish(let task)), _, _) = event, case .run = task.work { continue }
                cluster.world.handleClusterEvent(event)
            }
            cluster.world.now = end
        }
        #expect(runCount == 1)
    }

    @Test func `a quick program is not starved by plain writes of its key`() throws {
        var client: Int?
        for number in 0..<8000 where client.flatMap(cluster.answer) == nil {
            _ = cluster.submit(VirtualCluster.write("k", "100"), to: coordinator)
            if number == 100 { client = try increment() }
            cluster.run(.microseconds(100))
        }
        #expect(client.flatMap(sum) == "101")
    }
}
