import FoundationEssentials
import NIOHTTP1
import StateMachines
import Testing

@testable import NodeHTTPAPI

@Suite("The JSON of a batch")
struct BatchReaderTests {
    private func read(_ bytes: some Sequence<UInt8>) throws(Problem) -> [BatchOperation] {
        try BatchReader.operations(in: ByteBuffer(bytes: Array(bytes)), limit: 3)
    }

    private func texts(_ operations: [BatchOperation]) -> [[String: String]] {
        operations.map { Dictionary($0.fields.map { ($0.name, $0.value.text) }) { first, _ in first } }
    }

    // Each body ends in what is not JSON, so a reader that went on would report that instead.
    @Test func `reading stops at the first limit`() throws {
        let tooMany = try #require(throws: Problem.self) { try read("[{},{},{}, ?".utf8) }
        #expect(tooMany.status == .payloadTooLarge && tooMany.limit == 3)
        let fields = (0..<33).map { #""f\#($0)":1,"# }.joined()
        let unknown = try #require(throws: Problem.self) { try read(#"[{},{"op":"get",\#(fields) ?"#.utf8) }
        #expect(unknown.parameter == "f0" && unknown.detail.hasPrefix("operation 2 has more than 32 "))
        for nested in ["[", #"{"a":"#, "[1,2],["] {
            let body = "[[" + String(repeating: nested, count: 33) + "?"
            let problem = try #require(throws: Problem.self) { try read(body.utf8) }
            #expect(problem.status == .badRequest && problem.limit == BatchReader.valueLimit)
        }
    }

    @Test func `escapes, white space, marks and the spellings of numbers are understood`() throws {
        let body = #"[ {"k\u0065y" : "\"\\\/\n\ud83d\ude00é\\", "a":1e3,"b":-7 ,"c":60.0,"d":true,"e":""} ]"#
        let expected = [["key": "\"\\/\n😀é\\", "a": "1000", "b": "-7", "c": "60", "d": "true", "e": ""]]
        #expect(texts(try read("\u{feff}\r\n\t\(body)\n".utf8)) == expected)
    }

    @Test func `a string that is not text, or a value that is not a scalar, spoils only its operation`() throws {
        let values = [#""\ud800""#, #""\x""#, "\"\n\"", "1.5", "null", #"["]",{"a":"}"}]"#].map { Array($0.utf8) }
        for value in values + [[0x22, 0xff, 0x22], [0x22, 0xff, 0x5c, 0x6e, 0x22]] {
            let operations = try read(Array(#"[{"key":"#.utf8) + value + Array("},{}]".utf8))
            #expect(operations.map(\.isFlatObject) == [false, true], "\(value)")
        }
    }

    @Test func `a field that is given twice counts as its first occurrence`() throws {
        for name in ["key", "r"] {
            let operation = try #require(try read(#"[{"op":"get","key":"1","r":1,"\#(name)":"2"}]"#.utf8).first)
            #expect(operation.fields.map(\.name) == ["op", "key", "r"])
            #expect(operation.fields.dropFirst().map(\.value.text) == ["1", "1"])
        }
    }

    @Test func `every truncation is rejected, and mutations are read as Foundation reads them`() throws {
        let body = Array(#"[{"op":"put","key":"a\"\\é","ttl":"1s"}, {"x":"\u00e9"}]"#.utf8)
        for length in body.indices {
            #expect(throws: Problem.self) { try read(body.prefix(length)) }
        }
        for place in body.indices {
            for byte in Array(#""\,:[]{} 1"#.utf8) + [0, 0xff] {
                var mutated = body
                mutated[place] = byte
                let operations = (try? read(mutated)).flatMap { $0.allSatisfy(\.isFlatObject) ? $0 : nil }
                let expected = try? JSONDecoder().decode([[String: String]].self, from: Data(mutated))
                #expect(operations.map(texts) == expected, "\(String(decoding: mutated, as: UTF8.self))")
            }
        }
    }
}
