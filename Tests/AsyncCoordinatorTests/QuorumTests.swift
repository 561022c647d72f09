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
        #expect(failure == .unavailable(required: 2, available: 1, missing: [], outcome: .unknown))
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
}
