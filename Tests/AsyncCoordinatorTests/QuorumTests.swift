import AsyncCoordinator
import Causality
import Coordinator
import StateMachines
import Testing

@Suite(.timeLimit(.minutes(1))) struct QuorumTests {
    private actor Replica: QuorumReplica {
        enum Mode { case up, down, hanging, readOnly }
        struct Down: Error {}

        var mode = Mode.up
        var copies: [String: Object] = [:]

        func set(_ next: Mode) { mode = next }

        func copy(of key: String) async throws -> Object? {
            // It never answers. The quorum cancels the call at its deadline.
            if mode == .hanging { try await Task.sleep(for: .seconds(3600)) }
            if mode == .down { throw Down() }
            return copies[key]
        }

        func merge(_ object: Object, into key: String) throws {
            guard mode == .up else { throw Down() }
            copies[key, default: Object()].merge(object)
        }
    }

    private func replicas(_ modes: Replica.Mode..., of all: [Replica]) async -> [Replica] {
        for (replica, mode) in zip(all, modes) { await replica.set(mode) }
        return all
    }

    private func texts(_ quorum: Quorum) async throws -> [String] {
        try await quorum.get("cart").map(String.init(buffer:)).sorted()
    }

    private let all = [Replica(), Replica(), Replica()]

    @Test func `a majority is enough, and a stale replica brings nothing back`() async throws {
        let quorum = Quorum(replicas: await replicas(.hanging, .up, .up, of: all), timeout: .seconds(50))
        #expect(try await texts(quorum).isEmpty)
        try await quorum.put("milk", for: "cart")
        _ = await replicas(.up, .down, .up, of: all)
        try await Quorum(replicas: all, timeout: .seconds(50)).put("eggs", for: "cart")
        _ = await replicas(.up, .up, .down, of: all)
        #expect(try await texts(quorum) == ["eggs"])
        try await quorum.delete("cart")
        _ = await replicas(.down, .up, .up, of: all)
        #expect(try await texts(quorum).isEmpty)
    }

    @Test(arguments: [true, false]) func `a failed write is replaced by its writer's next, and kept beside another's`(
        isSameWriter: Bool
    ) async throws {
        let quorum = Quorum(replicas: await replicas(.up, .readOnly, .readOnly, of: all), timeout: .seconds(50))
        let failure = await #expect(throws: RequestFailure.self) { try await quorum.put("milk", for: "cart") }
        guard case .unavailable(required: 2, available: _, let missing, outcome: .unknown) = failure else {
            throw try #require(failure)
        }
        #expect(missing.map(\.name) == ["replica 1: Down()", "replica 2: Down()"])
        _ = await replicas(.down, .up, .up, of: all)
        try await (isSameWriter ? quorum : Quorum(replicas: all, timeout: .seconds(50))).put("eggs", for: "cart")
        // The second read has only what the first has written back.
        for modes in [(Replica.Mode.up, Replica.Mode.down), (.down, .up)] {
            _ = await replicas(modes.0, .up, modes.1, of: all)
            #expect(try await texts(quorum) == (isSameWriter ? ["eggs"] : ["eggs", "milk"]))
        }
    }

    @Test func `without a majority, a request ends at its timeout, and has no effect`() async throws {
        let quorum = Quorum(replicas: await replicas(.hanging, .hanging, .hanging, of: all), timeout: .milliseconds(20))
        await #expect(throws: RequestFailure.timeout(required: 2, available: 0, outcome: .notApplied)) {
            try await quorum.put("milk", for: "cart")
        }
    }

    @Test func `a cancelled task begins no request, however long its timeout is`() async throws {
        let quorum = Quorum(replicas: all, timeout: .seconds(Int64.max))
        try await quorum.put("milk", for: "cart")
        let task = Task {
            withUnsafeCurrentTask { $0?.cancel() }
            try await quorum.put("eggs", for: "cart")
        }
        await #expect(throws: CancellationError.self) { try await task.value }
        #expect(try await texts(quorum) == ["milk"])
    }

    private static func items(in carts: [ByteBuffer]) -> Set<String> {
        Set(carts.flatMap { String(buffer: $0).split(separator: ",").map(String.init) })
    }

    private static func add(_ item: String, through quorum: Quorum) async throws {
        try await quorum.update("cart") { ByteBuffer(string: items(in: $0).union([item]).joined(separator: ",")) }
    }

    @Test(arguments: [true, false]) func `a write with a context replaces only what was read`(isSameWriter: Bool)
        async throws
    {
        let quorum = Quorum(replicas: all, timeout: .seconds(50))
        let other = isSameWriter ? quorum : Quorum(replicas: all, timeout: .seconds(50))
        try await quorum.put("bread", for: "cart")
        let context = try await quorum.read("cart").context
        try await quorum.put(ByteBuffer(string: "bread,milk"), for: "cart", context: context)
        try await other.put(ByteBuffer(string: "bread,eggs"), for: "cart", context: context)
        try await other.delete("cart", context: context)
        #expect(try await texts(quorum) == ["bread,eggs", "bread,milk"])
        try await other.delete("cart", context: quorum.read("cart").context)
        #expect(try await texts(quorum).isEmpty)
        await #expect(throws: RequestFailure.invalid("the context is not from a read of this key")) {
            try await quorum.delete("another", context: context)
        }
    }

    @Test(arguments: [1, 2]) func `racing updates keep every item, and a small context`(quorumCount: Int) async throws {
        let quorums = (0..<quorumCount).map { _ in Quorum(replicas: all, timeout: .seconds(50)) }
        try await withThrowingDiscardingTaskGroup { group in
            for number in 0..<100 {
                group.addTask { try await Self.add("\(number)", through: quorums[number % quorumCount]) }
                group.addTask { try await quorums[0].update("other \(number)") { _ in nil } }
            }
        }
        let cart = try await quorums[0].read("cart")
        #expect(Self.items(in: cart.values).count == 100)
        #expect(cart.values.count <= quorumCount && cart.context.entryCount == quorumCount)
    }

    @Test func `an update that has reached one replica does not share its dot with the next`() async throws {
        let quorum = Quorum(replicas: await replicas(.up, .readOnly, .readOnly, of: all), timeout: .seconds(50))
        await #expect(throws: RequestFailure.self) { try await Self.add("milk", through: quorum) }
        while await all[0].copies.isEmpty { await Task.yield() }
        _ = await replicas(.down, .up, .up, of: all)
        try await Self.add("eggs", through: quorum)
        _ = await replicas(.up, .up, .down, of: all)
        #expect(try await texts(quorum) == ["eggs", "milk"])
    }

    @Test func `what no replica could decode is refused, and the key stays as it is`() async throws {
        let quorum = Quorum(replicas: all, timeout: .seconds(50))
        try await quorum.put("milk", for: "cart")
        let huge = ByteBuffer(repeating: 0, count: 64 << 20 + 1)
        let refusal = RequestFailure.tooLarge(limit: 64 << 20)
        await #expect(throws: refusal) { try await quorum.put(huge, for: "cart") }
        await #expect(throws: refusal) { try await quorum.update("cart") { _ in huge } }
        #expect(try await texts(quorum) == ["milk"])

        var crowded = Object()
        for writer in UInt64(1)...1024 {
            let actor = ActorID(node: NodeID(high: 0, low: writer), epoch: 1)
            crowded.write(.tombstone, timestamp: .zero, seeing: .seen(CausalContext()), as: actor)
        }
        for replica in all { try await replica.merge(crowded, into: "crowded") }
        await #expect(throws: RequestFailure.tooManySiblings(limit: 1024)) {
            try await quorum.delete("crowded", context: CausalContext())
        }

        var old = Object()
        let writers = (UInt64(1)...32_768).map { ActorID(node: NodeID(high: 0, low: $0), epoch: 1) }
        let past = CausalContext(VersionVector(writers.map { Dot(actor: $0, counter: 1) }))
        old.write(.tombstone, timestamp: .zero, seeing: .seen(past), as: writers[0])
        for replica in all { try await replica.merge(old, into: "old") }
        await #expect(throws: RequestFailure.self) { try await quorum.put("milk", for: "old") }
        await #expect(throws: RequestFailure.self) { try await quorum.update("old") { _ in nil } }
    }

    @Test func `a hanging replica holds a bounded number of bytes`() async throws {
        actor Hanging: QuorumReplica {
            var held: [CheckedContinuation<Void, Never>]? = []
            var keys: [String] = []
            func copy(of key: String) -> Object? { nil }
            func merge(_ object: Object, into key: String) async {
                keys.append(key)
                guard held != nil else { return }
                await withCheckedContinuation { held?.append($0) }
            }
            func release() -> Int { (held.take() ?? []).map { $0.resume() }.count }
        }
        let hanging = Hanging()
        let quorum = Quorum(replicas: [all[0], all[1], hanging], timeout: .seconds(50))
        for _ in 0..<100 { try await quorum.put(ByteBuffer(repeating: 1, count: 1 << 20), for: "cart") }
        #expect(await hanging.release() <= 16)
        // Calls that still waited would come before this one.
        while await !hanging.keys.contains("last") { try await quorum.put("milk", for: "last") }
        #expect(await hanging.keys.count { $0 == "cart" } <= 16)
    }
}
