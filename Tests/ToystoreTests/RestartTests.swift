import Synchronization
import Testing
import Toystore

@Suite(.timeLimit(.minutes(1))) struct RestartTests {
    @Test func `no increment of a client fails while a node is stopped, and each counts once`() async throws {
        try await withNodes(3) { nodes in
            let client = try ToystoreClient(addresses: nodes.map(\.address))
            async let _ = client.run()
            // Only a client that knows all members sends to the one that stops. It has no event for that, so poll.
            while client.responsiveMemberCount < 3 { try await Task.sleep(for: .milliseconds(5)) }
            let hasStopped = Atomic(false)
            let (progress, report) = AsyncStream.makeStream(of: Void.self)
            try await withThrowingTaskGroup { group in
                for writer in 0..<32 {
                    group.addTask { @Sendable in
                        defer { report.yield() }
                        for count in Int64(1)... {
                            let sum = try await client.increment("count-\(writer)", timeout: .seconds(30))
                            #expect(sum == count)
                            if count == 5 { report.yield() }
                            if hasStopped.load(ordering: .relaxed) { return }
                        }
                    }
                }
                for await _ in progress.prefix(32) {}
                await nodes[0].stop(grace: .seconds(20))
                hasStopped.store(true, ordering: .relaxed)
                try await group.waitForAll()
            }
        }
    }
}
