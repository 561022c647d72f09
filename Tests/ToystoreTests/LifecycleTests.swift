import Logging
import NodeRuntime
import ServiceLifecycle
import StateMachines
import Testing
import Toystore

@Suite("The lifecycle of an embedded node", .serialized, .timeLimit(.minutes(1)))
struct LifecycleTests {
    @Test("A node that is started again with its directory is the same node, with its data")
    func restart() async throws {
        try await withFolder { folder in
            let first = try await ToystoreNode.start(.init(data: folder, port: 0), logger: quiet)
            try await first.put("hello", for: "greeting")
            let id = try await first.status().`self`
            await first.stop()
            let second = try await ToystoreNode.start(.init(data: folder, port: 0), logger: quiet)
            #expect(try await second.get("greeting").values.map(\.text) == ["hello"])
            #expect(try await second.status().`self` == id)
            await second.stop()
        }
    }

    @Test("Requests in flight finish when the node stops, and later ones fail as closed")
    func stopUnderLoad() async throws {
        let node = try await ToystoreNode.start(.inMemory(), logger: quiet)
        let outcomes = await withTaskGroup(of: (written: Int, end: ClientFailure).self) { group in
            for writer in 0..<64 {
                group.addTask {
                    var written = 0
                    while true {
                        let failure = await failure { () async throws(ClientFailure) in
                            try await node.put("v", for: "key\(writer)")
                        }
                        if let failure { return (written, failure) }
                        written += 1
                        if writer == 0, written == 20 {
                            Task { await node.stop() }
                        }
                    }
                }
            }
            return await group.reduce(into: []) { $0.append($1) }
        }
        #expect(outcomes.contains { $0.written >= 20 })
        // Requests in flight were finished: a stop with a grace period fails none.
        #expect(outcomes.allSatisfy { $0.end == .closed })
        await node.stop()
        #expect(await failure { () async throws(ClientFailure) in try await node.get("key1") } == .closed)
        #expect(await failure { () async throws(ClientFailure) in try await node.status() } == .closed)
        #expect(await failure(node.whenServing) == .closed)
    }

    @Test("A stop without a grace period ends requests in flight, too")
    func stopWithoutGrace() async throws {
        for _ in 0..<20 {
            let node = try await ToystoreNode.start(.inMemory(), logger: quiet)
            await withTaskGroup(of: Void.self) { group in
                for writer in 0..<32 {
                    group.addTask {
                        while await failure({ () async throws(ClientFailure) in
                            try await node.put("v", for: "key\(writer)")
                        }) == nil {}
                    }
                    group.addTask { while await failure(node.status) == nil {} }
                }
                group.addTask { await node.stop(grace: .zero) }
            }
        }
    }

    @Test("A node stops once, however many tasks ask for it, and even if they are cancelled")
    func stopTwice() async throws {
        let node = try await ToystoreNode.start(.inMemory(), logger: quiet)
        await withTaskGroup(of: Void.self) { group in
            for _ in 0..<4 { group.addTask { await node.stop() } }
            group.cancelAll()
        }
        await node.stop()
        await node.run()
    }

    @Test("The request of a cancelled task fails at once, and is not sent")
    func cancellation() async throws {
        try await withNodes(1) { nodes in
            let task = Task {
                withUnsafeCurrentTask { $0?.cancel() }
                return await failure { () async throws(ClientFailure) in try await nodes[0].put("v", for: "k") }
            }
            #expect(await task.value == .cancelled(isSent: false))
            let read = try await nodes[0].get("k")
            #expect(read.values.isEmpty)
        }
    }

    @Test("A start that waits for a seed ends when it is cancelled")
    func cancelledStart() async throws {
        // A port at which a node was running a moment ago.
        let gone = try await ToystoreNode.start(.inMemory(), logger: quiet)
        await gone.stop()
        let starting = Task { await startFailure { () throws(StartFailure) in try .inMemory(seeds: [gone.address]) } }
        starting.cancel()
        #expect(await starting.value == .cancelled)
    }

    @Test("A failed start has a typed reason")
    func refusals() async throws {
        guard case .configuration = await startFailure({ () throws(StartFailure) in try .inMemory(seeds: ["a b"]) })
        else {
            Issue.record("an invalid seed address was accepted")
            return
        }
        try await withFolder { folder in
            let node = try await ToystoreNode.start(.init(data: folder, port: 0), logger: quiet)
            let port = try #require(Endpoint(node.address)).port
            let failures = [
                await startFailure { () throws(StartFailure) in try .init(data: folder, port: 0) },
                await startFailure { () throws(StartFailure) in try .init(data: folder + "/other", port: port) },
                await startFailure { () throws(StartFailure) in try .init(data: folder + "/other", port: 70_000) },
            ]
            await node.stop()
            guard case .dataDirectory = failures[0], case .port = failures[1], case .configuration = failures[2] else {
                Issue.record("\(failures)")
                return
            }
        }
    }

    @Test("Waiting for a node to serve ends if the node stops first")
    func stopWhileJoining() async throws {
        for _ in 0..<10 {
            var configuration = try ServerConfiguration.inMemory()
            configuration.replicas = 1
            let first = try await ToystoreNode.start(configuration, logger: quiet)
            let joining = try await ToystoreNode.start(.inMemory(seeds: [first.address]), logger: quiet)
            let waiting = Task { await failure(joining.whenServing) }
            // The only node with the data stops, usually before it could transfer them.
            await first.stop(grace: .zero)
            await joining.stop(grace: .zero)
            let end = await waiting.value
            #expect(end == nil || end == .closed)
        }
    }

    @Test("A service group runs a node, and stops it")
    func service() async throws {
        let node = try await ToystoreNode.start(.inMemory(), logger: quiet)
        struct Witness: Service {
            let report: AsyncStream<Void>.Continuation

            func run() async throws {
                report.finish()
                try await gracefulShutdown()
            }
        }
        let (start, report) = AsyncStream.makeStream(of: Void.self)
        let group = ServiceGroup(services: [node, Witness(report: report)], logger: quiet)
        try await withThrowingTaskGroup(of: Void.self) { tasks in
            tasks.addTask { try await group.run() }
            // A group that is shut down before it runs never runs its services.
            for await _ in start {}
            try await node.put("v", for: "k")
            await group.triggerGracefulShutdown()
            try await tasks.waitForAll()
        }
        #expect(await failure { () async throws(ClientFailure) in try await node.get("k") } == .closed)
    }

    @Test("Cancelling run() stops the node")
    func cancelledRun() async throws {
        let node = try await ToystoreNode.start(.inMemory(), logger: quiet)
        let run = Task { await node.run() }
        run.cancel()
        await run.value
        #expect(await failure { () async throws(ClientFailure) in try await node.get("k") } == .closed)
    }

    @Test func `without a secret, a node does not listen for other machines unless it is insecure`() async throws {
        var configuration = try ServerConfiguration.inMemory(host: "192.0.2.1")
        func refusal() async -> String {
            do {
                try await ToystoreNode.start(configuration, logger: quiet).stop()
                return "none"
            } catch {
                return "\(error)"
            }
        }
        #expect(await refusal().contains("--insecure"))
        // It then tries the address, which no machine has.
        configuration.isInsecure = true
        #expect(await refusal().contains("Choose one with --host"))
    }

    @Test("An invalid configuration is rejected or clamped, and never crashes")
    func configurations() async throws {
        let changes: [@Sendable (inout ServerConfiguration) -> Void] = [
            { $0.port = -1 }, { $0.port = .max }, { ($0.port, $0.httpPort) = (.max, nil) }, { $0.httpPort = .min },
            { $0.partitions = 0 }, { $0.partitions = -8 }, { $0.partitions = 3 }, { $0.partitions = .max },
            { $0.replicas = 0 }, { $0.replicas = .min }, { $0.replicas = .max },
            { $0.eventLoops = -5 }, { $0.eventLoops = .max },
            { $0.timeout = .seconds(Int64.min) }, { $0.timeout = .seconds(Int64.max) },
            { $0.valueByteLimit = -1 }, { $0.valueByteLimit = .max }, { $0.hintLimit = .min }, { $0.hintLimit = .max },
            { $0.diskReserve = .min }, { $0.diskReserve = .max },
            { $0.transferRate = .min }, { $0.transferRate = .max },
            { $0.transferFloor = .min }, { $0.transferFloor = .max },
            { $0.weight = 0 }, { $0.weight = .max },
            { $0.cluster = "" }, { $0.cluster = String(repeating: "c", count: 5000) },
            { $0.name = "" }, { $0.name = String(repeating: "n", count: 5000) },
            { $0.zone = String(repeating: "z", count: 5000) },
            { $0.host = "" }, { $0.host = "no host" }, { $0.advertisedHost = "" },
            { $0.read = .count(.min) }, { $0.read = .count(.max) },
            { $0.write = .count(0) }, { $0.write = .count(.max) },
            { $0.durability = .interval }, { $0.durability = .none },
        ]
        for (number, change) in changes.enumerated() {
            var configuration = try ServerConfiguration.inMemory()
            change(&configuration)
            let node: ToystoreNode
            do throws(StartFailure) {
                node = try await ToystoreNode.start(configuration, logger: quiet)
            } catch {
                continue
            }
            let options = RequestOptions(timeout: .milliseconds(100))
            _ = await failure { () async throws(ClientFailure) in try await node.put("v", for: "k", options: options) }
            _ = await failure { () async throws(ClientFailure) in try await node.get("k", options: options) }
            _ = await failure { () async throws(ClientFailure) in try await node.get("k") }
            await node.stop(grace: number % 2 == 0 ? .seconds(Int64.max) : .seconds(Int64.min))
        }
    }
}
