import NIOCore
import NIOPosix
import NodeGate
import RedisCommands
import RowGroups
import StateMachines
import Synchronization
import TableEngine
import TableItems
import Testing

@testable import NodeRuntime

/// A client of the table `t` on one event loop of a node.
struct LoopClient {
    let tables: TableRouter
    let eventLoop: any EventLoop

    static func all(of node: NodeServer) -> [LoopClient] {
        node.group.makeIterator().map { LoopClient(tables: node.server.groups.tables, eventLoop: $0) }
    }

    func create() async throws {
        let schema = TableSchema(name: "t", key: KeySchema(partition: KeyAttribute("p", .string)))
        _ = try await send(.edit("t") { _ in Table(schema) }).get()
    }

    func delete() async throws {
        let request = TableRequest.edit("t") { old throws(TableError) in
            guard var table = old else { throw .validation("no table") }
            table.isDeleting = true
            return table
        }
        _ = try await send(request).get()
    }

    /// Stores items in one transaction.
    func put(_ keys: [String]) async throws {
        let actions = keys.map { key in
            let attribute = Item.Attribute(ByteBuffer(string: "p"), .string(ByteBuffer(string: key)))
            return (item: address(of: key), change: ItemChange(.put, Item([attribute])))
        }
        _ = try await perform([.write(actions, name: nil)])
    }

    /// Returns how many of some items exist.
    func count(_ keys: [String]) async throws -> Int {
        try await perform(keys.map { .get([address(of: $0)]) }).count { $0.byteCount > 0 }
    }

    private func address(of key: String) -> ItemAddress {
        ItemAddress(table: 0, key: ItemKey(partition: ByteBuffer(string: key)))
    }

    private func perform(_ operations: [TableOperation]) async throws -> [OperationResult] {
        let request = TableRequest.perform(tables: ["t"]) { _ throws(TableError) in
            guard eventLoop.inEventLoop else { throw .validation("a request has left its event loop") }
            return operations
        }
        guard case .performed(_, let results) = try await send(request).get() else { return [] }
        return try results.map { try $0.get() }
    }

    private func send(_ request: TableRequest) async -> TableOutcome {
        await withCheckedContinuation { waiter in
            tables.perform(request, on: eventLoop) { waiter.resume(returning: $0) }
        }
    }
}

@Suite(.timeLimit(.minutes(2))) struct EventLoopsTests {
    private func withCluster(loops: [Int], _ body: ([NodeServer]) async throws -> Void) async throws {
        var counts = loops.makeIterator()
        let cluster = try await LocalCluster(loops.count) { $0.eventLoops = counts.next() }
        do { try await body(cluster.nodes) } catch { Issue.record(error) }
        await cluster.stop()
    }

    @Test func `the shards spread over the event loops, and only one of these begins backfills`() async throws {
        try await withCluster(loops: [4]) { nodes in
            let groups = nodes[0].server.groups
            let parts = Dictionary(grouping: 0..<64) { ObjectIdentifier(groups.driver(of: TableGroup.shard($0).name)) }
            let counts = parts.values.map(\.count)
            #expect(counts.count == 4 && counts.allSatisfy { $0 < 26 }, "\(counts)")
            let edit = TableRequest.measuring(.edit("t") { _ throws(TableError) in throw .validation("not sent") })
            for loop in nodes[0].group.makeIterator() {
                #expect(groups.tables.driver(for: edit, on: loop) === groups.tables.main)
            }
        }
    }

    @Test func `each event loop reads the transactions of all others, also if the nodes have unequal numbers`()
        async throws
    {
        try await withCluster(loops: [1, 4, 3]) { nodes in
            let clients = nodes.flatMap(LoopClient.all)
            let keys = clients.indices.map { ["a\($0)", "b\($0)"] }
            try await clients[0].create()
            for (client, own) in zip(clients, keys) { try await client.put(own) }
            for client in clients { #expect(try await client.count(Array(keys.joined())) == 16) }
        }
    }

    @Test func `no event loop uses a deleted table from its cache`() async throws {
        try await withCluster(loops: [3]) { nodes in
            let clients = LoopClient.all(of: nodes[0])
            try await clients[0].create()
            for client in clients { try await client.put(["a"]) }
            try await clients[0].delete()
            for client in clients {
                await #expect(throws: TableFailure.notFound(table: "t")) { try await client.put(["a"]) }
            }
        }
    }

    @Test func `a stop gives the requests of all event loops one outcome each`() async throws {
        try await withCluster(loops: [4]) { nodes in
            let groups = nodes[0].server.groups
            let outcomes = Mutex<[Int]>([])
            for number in DatabaseStep.databases {
                let pin = GroupRequest(program: CopyRequest(.pin, in: number, copy: 1).encoded)
                _ = groups.perform(pin, on: DatabaseStep.groups[number]) { _ in
                    outcomes.withLock { $0.append(number) }
                }
            }
            await groups.stop()
            let ended = outcomes.withLock { $0.sorted() }
            #expect(ended == Array(DatabaseStep.databases))
            for client in LoopClient.all(of: nodes[0]) {
                await #expect(throws: TableFailure.notApplied(GroupDriver.stopped)) { try await client.put(["a"]) }
            }
        }
    }
}
