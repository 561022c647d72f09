import Testing

@testable import CommandSupport
@testable import DataExports
@testable import toystore

@Suite struct ItemReaderTests {
    private static let a: String = #"{"id":{"S":"a\"}]\\"}}"#
    private static let b: String = #"{"Item":{"S":"milk"},"Items":{"L":[]},"Count":{"N":"1.50"}}"#
    private static let scan: String = "{\n \"Items\": [\n  \(a),\n  \(b)\n ],\n \"Count\": 2,\n \"NextToken\": null\n}"

    private static func put(_ item: String) -> String { #"{"PutRequest": {"Item": \#(item)}}"# }

    private func read(_ text: String, inPiecesOf size: Int = 7) throws -> (items: [String], reader: ItemReader) {
        var rest = ArraySlice(text.utf8)
        var reader = ItemReader(
            JSONStream {
                defer { rest = rest.dropFirst(size) }
                return rest.prefix(size)
            })
        var items: [String] = []
        while let item = try reader.next() { items.append(item.description) }
        return (items, reader)
    }

    @Test(
        arguments: [
            ("{\"Item\":\(a)}\n{\"Item\":\(b)}", true), ("\u{FEFF}\(a)\r\n\r\n\u{FEFF}\(b)\r\n", true),
            ("\(a)\r\(b)\r", false), ("{\n\"Item\": \(a)\n}\n\(b)", false), (scan, false),
            (#"{"Count":1,"Items":[\#(a)],"LastEvaluatedKey":\#(a)}{"Items":[]}{"Items":[\#(b)]}"#, false),
            (#"{"Items":[\#(a)],"Count":2,"NextToken":"x"}{"Items":[\#(b)],"Count":2}"#, false),
            (#"{"shop": [\#(put(a)), \#(put(b))]}"#, false),
            (#"{"RequestItems":{"shop":[\#(put(a))]},"ReturnConsumedCapacity":"NONE"}{"shop":[\#(put(b))]}"#, false),
        ] as [(String, Bool)])
    func `each form gives the same items, however it arrives`(text: String, isLineByLine: Bool) throws {
        for size in [1, 2, 3, 1000] {
            let (items, reader) = try read(text, inPiecesOf: size)
            #expect(items == [Self.a, Self.b])
            #expect(reader.shortfall == nil && reader.isLineByLine == isLineByLine)
        }
    }

    @Test(arguments: [("LastEvaluatedKey", a), ("NextToken", #""x""#), ("Count", "2")])
    func `a scan that lacks items is incomplete`(field: String, value: String) throws {
        let (items, reader) = try read(#"{"Items":[\#(Self.a)],"\#(field)":\#(value)}"#)
        #expect(items == [Self.a] && reader.shortfall?.contains(field) == true)
    }

    @Test func `the defects of an export are not an item, but an attribute of that name is`() throws {
        let item = #"{"defects":{"M":{"gaps":{"N":"1"}}}}"#
        let (items, reader) = try read(item + "\n" + #"{"defects":{"oneInstant":false,"gaps":2}}"#)
        #expect(items == [item] && reader.defects == ExportDefects(isTorn: true, gaps: 2))
    }

    @Test func `a scan that is cut off anywhere is rejected`() {
        for length in 1..<Self.scan.count {
            #expect(throws: LineFlaw.self) { try read(String(Self.scan.prefix(length))) }
        }
    }

    @Test func `the items of an endless scan come one by one`() throws {
        var pieces = 0
        var reader = ItemReader(
            JSONStream {
                pieces += 1
                return ArraySlice((pieces == 1 ? "{\"Items\":[\n" : "\(Self.a),\n").utf8)
            })
        for _ in 1...100 { _ = try reader.next() }
        #expect(pieces == 101 && reader.line == 101)
    }

    @Test(arguments: [
        (#"{"id":"a"}"#, "plain JSON"), (#"{"Metadata":{},"Keys":{},"NewImage":{}}"#, "incremental"),
        (#"{"dataFileS3Key":"a"}"#, "manifest"), (#"{"export":{}}"#, "without --table"),
        (#"$ion_1_0 {Item:{id:"a"}}"#, "Ion"), ("id,name\na,b", "CSV"), ("[\(a)]", "JSON array"),
        (#"{"one":[\#(put(a))],"two":[\#(put(b))]}"#, "several tables"),
        (#"{"one":[\#(put(a))]}{"two":[\#(put(b))]}"#, "several tables"),
        (#"{"one":[\#(put(a)),{"DeleteRequest":{"Key":\#(a)}}]}"#, "DeleteRequest"),
        (#"{"one":[\#(put(a)),\#(a)]}"#, "PutRequest"), (#"{"tags":["a"]}"#, "plain JSON"),
    ])
    func `another format is named`(text: String, name: String) {
        let flaw = #expect(throws: LineFlaw.self) { try read(text) }
        #expect((ItemFormat.flaw(ofFileBeginningWith: Array(text.utf8)) ?? flaw)?.predicate.contains(name) == true)
    }

    @Test func `only a value of another type, an empty or a long one does not fit a global index`() {
        let table = """
            {"KeySchema":[{"AttributeName":"id"}],
             "AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"},{"AttributeName":"b","AttributeType":"B"}],
             "GlobalSecondaryIndexes":[{"IndexName":"g",
               "KeySchema":[{"AttributeName":"b","KeyType":"HASH"},{"AttributeName":"id","KeyType":"RANGE"}]}]}
            """
        func fits(_ name: String, _ type: String, _ count: Int, _ end: String = "") -> Bool {
            let item = JSONSlice(#"{"\#(name)":{"\#(type)":"\#(String(repeating: "A", count: count))\#(end)"}}"#)
            return GlobalIndexKeys(of: JSONSlice(table)).indexes(rejecting: item).isEmpty
        }
        #expect(fits("b", "B", 2731, "=") && !fits("b", "B", 2732))
        #expect(fits("id", "S", 1024) && !fits("id", "S", 1025))
        #expect(!fits("b", "S", 4) && !fits("b", "B", 0))
        #expect(fits("id", "N", 1), "the table rejects this without the index too")
    }
}
