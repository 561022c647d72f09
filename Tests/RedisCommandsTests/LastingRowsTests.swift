import RedisCommands
import StateMachines
import Testing

@Suite struct LastingRowsTests {
    private let database = TestDatabase()

    private var lastingRows: [String] {
        database.rows.filter { row in
            let start = [row.prefix(2), row.dropFirst(2).prefix(2)].compactMap { UInt8($0, radix: 16) }
            return LastingRows.ranges.contains { $0.contains(ByteBuffer(bytes: start)) }
        }
    }

    @Test func theyHaveAllDataAndNoPollChangesThem() {
        database.run("set a 1 ex 100, setrange large 70000 x, rpush list x, xgroup create s g $ mkstream")
        let rows = database.rows
        #expect(lastingRows == rows)
        database.run("lpop none, zpopmin none, rpoplpush none list, xreadgroup group g c streams s >")
        database.perform(.expire)
        #expect(database.rows == rows)
        database.perform(.watch([ByteBuffer(string: "none")]))
        #expect(database.rows != rows)
        #expect(lastingRows == rows)
    }

    @Test func theyLackTheLeaseOfAnImport() throws {
        for action in [CopyRequest.Action.draft, .follow, .install] {
            _ = try #require(database.answer(CopyRequest(action, in: 3, copy: 1)))
        }
        #expect(Set(database.rows).subtracting(lastingRows).map { $0.prefix(4) } == ["0182"])
    }
}
