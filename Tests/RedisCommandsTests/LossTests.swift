import RedisCommands
import RowGroups
import StateMachines
import Testing

@Suite struct LossTests {
    @Test func `the rest of a damaged database has whole keys, and names the others`() throws {
        let database = TestDatabase(cacheBytes: 0)
        let filling = String(repeating: "x", count: 2000)
        for list in ["a", "b", "c"] {
            for index in 0..<9 { database.run("RPUSH \(list) \(list == "b" && index == 4 ? "MARKED" : "")\(filling)") }
        }
        database.pages = database.pages.filter { !String(buffer: $0.value).contains("MARKED") }
        try #require(database.answer(CopyRequest(.checkRows, in: 3)) == nil)
        try #require(database.answer(CopyRequest(.pinRest, in: 3, copy: 1)) != nil)
        var rest = try #require(database.answer(CopyRequest(.readRest, in: 3, copy: 1))).bytes
        let lacksNames: UInt8? = rest.readInteger()
        var counts: [String: Int] = [:]
        while rest.readableBytes > 0 {
            let part = try KeyPart(decoding: &rest)
            counts[String(buffer: part.name)] = part.items.count
        }
        #expect(lacksNames == 0 && counts == ["a": 9, "b": 0, "c": 9])
    }
}
