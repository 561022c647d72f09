import Foundation
import Testing
import Toystore

@Suite("The examples of atomic operations", .timeLimit(.minutes(1)))
struct AtomicExamples {
    /// A store that lets something happen before each operation on a fencing number.
    private struct Stalling: KeyValueStore {
        let node: ToystoreNode
        let stall: @Sendable () async throws -> Void

        func perform(_ get: GetRequest) async throws(ClientFailure) -> ReadResult { try await node.perform(get) }
        func perform(_ put: PutRequest) async throws(ClientFailure) -> WriteResult { try await node.perform(put) }
        func perform(_ list: ListRequest) async throws(ClientFailure) -> KeyPage { try await node.perform(list) }

        func perform(_ request: AtomicRequest) async throws(AtomicFailure) -> AtomicResult {
            if request.key == ByteBuffer(string: "fence/job") {
                await #expect(throws: Never.self) { try await stall() }
            }
            return try await node.perform(request)
        }
    }

    @Test("Fencing numbers grow in the order of the holders, even if one stalls")
    func lock() async throws {
        // example: lock
        /// Takes the lock and returns its fencing number, or `nil` if another holder has it.
        @Sendable func lock(_ name: String, as me: String, in store: some KeyValueStore) async throws -> Int64? {
            do {
                try await store.put(me, for: "lock/\(name)", if: .absent, timeToLive: .seconds(30))
                let fence = try await store.increment("fence/\(name)")
                try await store.put(me, for: "lock/\(name)", if: .equals(me), timeToLive: .seconds(30))
                return fence
            } catch {
                guard error.outcome == .conditionFailed else { throw error }
                return nil
            }
        }
        // end
        let store = try await ToystoreNode.start(.inMemory())
        // example: locking
        let me = UUID().uuidString
        if let fence = try await lock("job", as: me, in: store) {
            print("working with the fencing number \(fence)")
            try await store.delete("lock/job", if: .equals(me))
        }
        // end

        let stalling = Stalling(node: store) {
            #expect(try await lock("job", as: "early", in: store) == nil)
            try await store.put("slow", for: "lock/job", if: .equals("slow"), timeToLive: .milliseconds(1))
            while try await store.get("lock/job").latest != nil { await Task.yield() }
            #expect(try await lock("job", as: "next", in: store) == 2)
        }
        // It draws the number 3, which would outrank that of the holder.
        #expect(try await lock("job", as: "slow", in: stalling) == nil)
        try await store.delete("lock/job", if: .equals("next"))
        #expect(try await lock("job", as: "last", in: store) == 4)
        await store.stop()
    }

    @Test("A name is taken once, and a counter and an update lose no step")
    func operations() async throws {
        let store = try await ToystoreNode.start(.inMemory())
        // example: atomic
        try await store.put("user/1", for: "name/ada", if: .absent)
        let visits = try await store.increment("visits")
        let seats = try await store.updateAtomically("seats", as: [String].self) { ($0 ?? []) + ["ada"] }
        // end
        #expect(visits == 1 && seats == ["ada"])
        await #expect(throws: AtomicFailure(.failed(.preconditionFailed))) {
            try await store.put("user/2", for: "name/ada", if: .absent)
        }
        await store.stop()
    }
}
