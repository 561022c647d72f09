import NIOCore
import StateMachines

/// The clients of the atomic Redis port and of tables. Each call becomes an event when it ends.
actor RedisLoad {
    private let options: RunOptions
    private let bed: TestBed
    private let input: AsyncStream<RunEvent>.Continuation
    private var lastNumber: Int = 0
    private var isStopped: Bool = false

    /// How many calls a client makes before it chooses another node, unless one fails.
    private static let callsAtNode: Int = 30
    private static let patience: TimeAmount = .seconds(10)
    private static let readAttempts: Int = 12

    init(_ options: RunOptions, on bed: TestBed, input: AsyncStream<RunEvent>.Continuation) {
        self.options = options
        self.bed = bed
        self.input = input
    }

    func createTables() async throws {
        for table in options.redisWorkloads.flatMap(\.databases).compactMap(TestTable.init) {
            try await TableClient(table: table, hosts: await bed.members).create()
        }
    }

    /// Runs the clients until they have ended their calls after ``stop()``, or the task is cancelled.
    func run() async {
        var generator: SeededGenerator = SeededGenerator(seed: options.seed)
        await withDiscardingTaskGroup { group in
            for workload in options.redisWorkloads {
                for database in workload.databases {
                    for action in workload.clients(of: database) {
                        let seed: UInt64 = generator.below(1 << 62)
                        group.addTask { await self.runClient(action, in: database, seed: seed) }
                    }
                }
            }
        }
    }

    func stop() { isStopped = true }

    /// Reads what the clients have left in their databases. Throws if that fails, which breaks a rule.
    func readAll() async throws {
        for workload in options.redisWorkloads {
            for database in workload.databases {
                for action in workload.finalReads {
                    var page: RedisCall = RedisCall(action: action, database: database)
                    while let next: RedisCall = try await read(page).nextPage { page = next }
                }
            }
        }
    }

    private func runClient(_ action: RedisCall.Action, in database: Int, seed: UInt64) async {
        var generator: SeededGenerator = SeededGenerator(seed: seed)
        while !isStopped, !Task.isCancelled {
            let members: [TestHost] = await bed.members
            guard !members.isEmpty else { return }
            let host: TestHost = members[Int(generator.below(UInt64(members.count)))]
            let connections: RedisConnections = RedisConnections()
            for _ in 0..<Self.callsAtNode where !isStopped && !Task.isCancelled {
                // Workers are faster than producers, so that they block.
                try? await Task.sleep(for: .milliseconds(generator.below(action == .push ? 300 : 200)))
                lastNumber += 1
                let call: RedisCall = RedisCall(action: action, number: lastNumber, database: database)
                guard await send(call, to: host, over: connections).outcome == .done else { break }
            }
            await connections.close()
        }
    }

    private func read(_ page: RedisCall) async throws -> RedisCall {
        let members: [TestHost] = await bed.members
        for attempt in 0..<Self.readAttempts where !members.isEmpty {
            let connections: RedisConnections = RedisConnections()
            let call: RedisCall = await send(page, to: members[attempt % members.count], over: connections)
            await connections.close()
            if call.outcome == .done { return call }
            // A node that has just started may still be catching up.
            try await Task.sleep(for: .seconds(2))
        }
        input.yield(.broken(.goodput, what: "database \(page.database) cannot be read after the faults"))
        throw CancellationError()
    }

    private func send(_ request: RedisCall, to host: TestHost, over connections: RedisConnections) async -> RedisCall {
        let call: RedisCall = await withTaskCancellationHandler {
            guard let table: TestTable = TestTable(request.database) else {
                return await Self.perform(request, at: host, over: connections)
            }
            return await TableClient(table: table, hosts: [host] + bed.members.shuffled()).perform(request)
        } onCancel: {
            Task { await connections.close() }
        }
        input.yield(.redis(call))
        return call
    }

    private static func perform(
        _ request: RedisCall, at host: TestHost, over connections: RedisConnections
    ) async -> RedisCall {
        var call: RedisCall = request
        call.node = host.index
        // The connection may be a new one.
        let commands: [[String]] = [["SELECT", "\(call.database)"]] + call.commands
        do throws(RedisConnections.Failure) {
            let replies: [RESPValue] = try await connections.replies(
                to: commands.map { $0.map { ByteBuffer(string: $0) } },
                from: RedisConnections.Place(host: host.address, port: ToystoreSystem.atomicPort(of: host)),
                by: .now() + patience)
            call.end(with: replies[commands.count - 1])
        } catch {
            call.outcome = error == .unreachable ? .notApplied : .unknown
            call.reason = "\(error)"
        }
        return call
    }
}
