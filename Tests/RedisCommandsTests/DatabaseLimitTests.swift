import RowGroups
import StateMachines
import Testing

@testable import RedisCommands

@Suite struct DatabaseLimitTests {
    private let database = TestDatabase()
    private let job = ByteBuffer(repeating: 120, count: 100_000)

    private func limits(valueBytes: Int? = nil, memory: Int = .max) -> DatabaseLimits {
        DatabaseLimits(valueBytes: 1 << 20, time: .seconds(2)).raised(
            valueBytes: valueBytes, time: .seconds(600), memory: memory)
    }

    @Test(arguments: [(64, 1, 17), (256, 2, 17), (1024, 8, 34), (4096, 32, 136), (65_536, 32, 136)])
    func `the limits in MiB follow the memory`(memory: Int, value: Int, step: Int) {
        let own = limits(memory: memory << 20)
        #expect([own.valueBytes >> 20, own.stepBytes >> 20] == [value, step])
        #expect(own.stepBytes < GroupLimits.largestMessageBytes)
    }

    @Test func `a worker can put aside the largest job with a wrapper`() {
        database.limits = limits(valueBytes: job.readableBytes)
        let wrapped = ByteBuffer(repeating: 120, count: job.readableBytes + 200)
        #expect(database.run(arguments("LPUSH q") + [job]) == .integer(1))
        #expect(database.run(arguments("LPUSH q") + [wrapped]) == .error("tooLarge"))
        let calls: [Program.Step] = [.command(arguments("HSET unacked tag") + [wrapped])]
        #expect(database.perform(.transaction(calls, watching: [], stamps: [])) == .array([.integer(1)]))
    }

    @Test(arguments: [1001, 3000, 100_000])
    func `under a lower limit, a value can be moved and restored, but cannot grow`(size: Int) {
        let job = ByteBuffer(repeating: 1, count: size)
        for command in ["SET string", "RPUSH list", "SADD set"] { database.run(arguments(command) + [job]) }
        database.limits = limits(valueBytes: 1000)
        #expect(database.run(arguments("RPOPLPUSH list taken")) == .bulk(job))
        #expect(database.run("SUNIONSTORE union set") == ":1")
        #expect(database.run("APPEND string x") == "-invalid")
        for key in ["string", "taken", "union"] {
            guard case .bulk(let payload) = database.run(arguments("DUMP \(key)")) else {
                Issue.record("\(key) cannot be dumped")
                continue
            }
            #expect(database.run(arguments("RESTORE \(key)-copy 0") + [payload]) == .ok, "\(key)")
        }
    }
}
