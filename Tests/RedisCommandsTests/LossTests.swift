import RedisCommands
import RowGroups
import StateMachines
import Testing

@Suite struct LossTests {
    private let database = TestDatabase(cacheBytes: 0)
    private let filling = String(repeating: "x", count: 2000)

    /// Loses the pages with a mark, and returns the number of items that each key is exported with.
    private func rest() throws -> (counts: [String: Int], lacksNames: Bool) {
        database.pages = database.pages.filter { !String(buffer: $0.value).contains("MARKED") }
        try #require(database.answer(CopyRequest(.checkRows, in: 3)) == nil)
        try #require(database.answer(CopyRequest(.pinRest, in: 3, copy: 1)) != nil)
        var request = CopyRequest(.readRest, in: 3, copy: 1)
        var counts: [String: Int] = [:]
        var lacksNames = false
        repeat {
            var answer = try #require(database.answer(request))
            if answer.bytes.readInteger(as: UInt8.self) == 1 { lacksNames = true }
            while answer.bytes.readableBytes > 0 {
                let part = try KeyPart(decoding: &answer.bytes)
                counts[String(buffer: part.name), default: 0] += part.items.count
            }
            request.cursor = answer.next
        } while request.cursor.readableBytes > 0
        return (counts, lacksNames)
    }

    @Test func `the rest of a damaged database has whole keys, and names the others`() throws {
        for list in ["a", "b", "c"] {
            for index in 0..<9 { database.run("RPUSH \(list) \(list == "b" && index == 4 ? "MARKED" : "")\(filling)") }
        }
        let found = try rest()
        #expect(!found.lacksNames && found.counts == ["a": 9, "b": 0, "c": 9])
    }

    @Test func `values are checked in portions, however many pages they have or lack`() throws {
        for index in 0..<360 { database.run("RPUSH a \((50..<350).contains(index) ? "MARKED" : "")\(filling)") }
        for _ in 0..<150 { database.run("RPUSH b \(filling)") }
        #expect(try rest().counts == ["a": 0, "b": 150])
    }
}
