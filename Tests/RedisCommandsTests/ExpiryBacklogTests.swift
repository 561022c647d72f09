import Causality
import RedisCommands
import StateMachines
import Testing

/// Keys that expire together, and whose removal exceeds a limit of one step.
@Suite struct ExpiryBacklogTests {
    func fill(_ database: TestDatabase, count: Int, nameBytes: Int = 0, valueBytes: Int) {
        for number in 0..<count {
            let name = ByteBuffer(string: "\(number)" + String(repeating: "n", count: nameBytes))
            let value = ByteBuffer(repeating: 1, count: valueBytes)
            #expect(database.run(arguments("SET") + [name, value] + arguments("PX 1000")) == .ok)
        }
    }

    /// Expects that reads work, and that the upkeep removes all keys but those that last.
    func drain(_ database: TestDatabase, leaving count: Int = 0) throws {
        database.time = CommonTime(TestKey.wall + 60_000)
        #expect(database.run(arguments("DBSIZE")) == .integer(count))
        #expect(database.run(arguments("KEYS none")) == .array([]))
        for _ in 0..<300 where database.perform(.expire) == .null { break }
        #expect(database.perform(.sizes) == .array([.integer(count), .integer(0)]))
    }

    @Test func `large strings expire`() throws {
        let database = TestDatabase()
        fill(database, count: 80, valueBytes: 1_000_000)
        try drain(database)
    }

    @Test func `large strings are deleted by one command`() {
        let database = TestDatabase()
        fill(database, count: 80, valueBytes: 1_000_000)
        #expect(database.run(arguments("DEL") + (0..<80).map { ByteBuffer(string: "\($0)") }) == .integer(80))
    }

    @Test func `keys expire although they share many pages with others`() throws {
        let database = TestDatabase(programBytes: 32 << 10)
        fill(database, count: 200, valueBytes: 200)
        for number in 0..<400 {
            database.run(arguments("SET lasting\(number)") + [ByteBuffer(repeating: 1, count: 200)])
        }
        try drain(database, leaving: 400)
    }

    @Test func `reads do not fail for the notifications of the keys that they remove`() {
        let database = TestDatabase(programBytes: .max)
        fill(database, count: 1100, nameBytes: 4000, valueBytes: 1)
        database.perform(.events(KeyEvents(letters: "KEx")))
        database.time = CommonTime(TestKey.wall + 60_000)
        let reads = Array(repeating: Program.Step.command(arguments("DBSIZE")), count: 5)
        #expect(
            database.perform(.transaction(reads, watching: [], stamps: [])) == .array(reads.map { _ in .integer(0) }))
    }

    @Test func `keys expire although scripts have no time`() {
        let database = TestDatabase()
        fill(database, count: 200, valueBytes: 1)
        database.limits = DatabaseLimits(valueBytes: 1 << 20, time: .zero)
        database.time = CommonTime(TestKey.wall + 60_000)
        for _ in 0..<300 where database.perform(.expire) == .null { break }
        #expect(database.perform(.sizes) == .array([.integer(0), .integer(0)]))
    }
}
