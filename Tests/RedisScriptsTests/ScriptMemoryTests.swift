import Dispatch
import RedisCommands
import Testing

@testable import RedisScripts

@Suite(.timeLimit(.minutes(5))) struct ScriptMemoryTests {
    private let memory = ScriptMemory()

    /// Runs a script on a thread of its own.
    private func begin(_ source: String) -> Task<Reply?, Never> {
        Task { [memory] in
            await withCheckedContinuation { result in
                DispatchQueue(label: "script").async { result.resume(returning: try? Key(memory: memory).eval(source)) }
            }
        }
    }

    @Test(arguments: [
        "return #('x'):rep(9e6) / 9e6",
        "local t, s = {}, ('x'):rep(1e5) for i = 1, 90 do t[i] = s end redis.pcall('echo', t) return 1",
    ])
    func `a large script waits while others have the budget, and a small one does not`(source: String) async throws {
        memory.limit(to: 1)
        memory.take(1)
        let large = begin(source)
        while memory.waitingCount == 0 { try await Task.sleep(for: .milliseconds(1)) }
        let small = "local n = 0 for i = 1, 300 do n = n + #(('x'):rep(1e5) .. i) end return 1"
        #expect(await begin(small).value == .integer(1))
        memory.release(1)
        #expect(await large.value == .integer(1))
    }

    @Test func `a script that is ended gives its memory back`() async {
        memory.limit(to: 1)
        #expect(await begin("local t = {} for i = 1, 1e3 do t[i] = ('x'):rep(1e6) .. i end").value == nil)
        #expect(await begin("return #('x'):rep(9e6)").value == .integer(9_000_000))
    }

    @Test(arguments: [512 << 20, 1 << 30, 4 << 30, 8 << 30])
    func `the largest script of a database leaves room for another`(nodeBytes: Int) {
        let limits = DatabaseLimits(valueBytes: 1 << 20, time: .seconds(1))
        let claim = 4 * limits.raised(valueBytes: nil, time: .seconds(1), memory: nodeBytes).stepBytes
        #expect(ScriptMemory.limitForDatabases(within: nodeBytes) / claim == 2)
    }
}
