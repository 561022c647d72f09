import GroupSnapshots
import StateMachines
import TableItems
import Testing

@testable import CommandSupport
@testable import DataExports
@testable import toystore

@Suite struct TableCopyTests {
    /// Returns the item with a partition key and a sort key of one character each.
    private func item(_ key: Substring) -> JSONSlice {
        JSONSlice(#"{"p":{"S":"\#(key.prefix(1))"},"s":{"N":"\#(key.suffix(1))"}}"#)
    }

    @Test func `a scan takes each partition key from one page, unless it fills a page alone`() {
        var cursor = ScanCursor(keyNames: ["p", "s"])
        // The item a3 is written after the first page.
        let steps: [(page: String, kept: String, start: Substring?)] = [
            ("a1 a2 b1", "a1 a2", "a2"), ("a3 b1 b2", "", "a3"), ("b1 b2 b3", "b1 b2 b3", "b3"),
            ("b4 c1 d1", "b4 c1", "c1"),
            ("d1 e1", "d1 e1", nil),
        ]
        for (page, kept, start) in steps {
            let items = page.split(separator: " ").map(item)
            let reply = JSONSlice(members: [
                ("Items", JSONSlice(elements: items)), ("LastEvaluatedKey", start == nil ? nil : items.last),
            ])
            #expect(cursor.advance(over: reply) == kept.split(separator: " ").map(item))
            #expect(cursor.start == start.map(item))
        }
    }

    @Test func `a scan takes over from a snapshot after the last whole partition key`() throws {
        func row(_ partition: String, _ sort: Int) -> ChangedRow {
            let item = Item([
                Item.Attribute(ByteBuffer(string: "p"), .string(ByteBuffer(string: partition))),
                Item.Attribute(ByteBuffer(string: "s"), .number(Number(sort))),
            ])
            return ChangedRow(key: ByteBuffer(string: "\(partition)...\(sort)"), value: item.packed)
        }
        var buffer = PartitionBuffer(keyNames: ["p", "s"])
        let first = try buffer.advance(over: [row("a", 1)], to: row("a", 2).key)
        #expect(first.isEmpty && buffer.cursor.start == nil)
        let second = try buffer.advance(over: [row("a", 2), row("b", 1)], to: row("b", 2).key)
        #expect(second == [item("a1"), item("a2")])

        var cursor = buffer.cursor
        #expect(cursor.start == item("a2"))
        let live = cursor.advance(over: JSONSlice(members: [("Items", JSONSlice(elements: [item("a3"), item("b1")]))]))
        #expect(live == [item("b1")])

        let last = try buffer.advance(over: [row("b", 2)], to: nil)
        #expect(last == [item("b1"), item("b2")])
    }

    @Test func `values keep their text, and only a complete object has members`() {
        let text = #"{ "\u0061" : [1.50, "]\"}", {"b":null}] , "c":true}"#
        #expect(JSONSlice(text)["a"]?.elements.map(\.description) == ["1.50", #""]\"}""#, #"{"b":null}"#])
        #expect(JSONSlice(text)["c"] == JSONSlice("true"))
        for flawed in (0..<text.count).map({ String(text.prefix($0)) }) + [
            text + text, #"{"a":1,}"#, #"{"a":1 "b":2}"#,
        ] {
            #expect(JSONSlice(flawed).members == nil, "\(flawed)")
        }
    }

    @Test func `all spellings of a key are alike, and long numbers that follow each other are not`() {
        func count(_ numbers: String...) -> Int {
            Set(numbers.map { ItemWriter.likeness(of: JSONSlice(#"{"N":"\#($0)"}"#)) }).count
        }
        #expect(count("120", "+0120.0", "1.2E2", #"\u003120"#) == 1)
        #expect(count("12345678901234567891", "12345678901234567892") == 2)
    }
}
