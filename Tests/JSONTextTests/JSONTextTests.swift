import FoundationEssentials
import JSONText
import Testing

@Suite("JSON text")
struct JSONTextTests {
    @Test(arguments: [
        (JSONEscaping.numbers, #"\u000a\u000d\u0009\u001f"# + "\u{7f}"),
        (.letters, #"\n\r\t\u001f"# + "\u{7f}"),
        (.log, #"\n\u000d\t\u001f\u007f"#),
    ])
    func `each format keeps its spelling of control characters`(escaping: JSONEscaping, expected: String) {
        var writer: JSONWriter = JSONWriter(escaping: escaping)
        writer.write(string: "\"\\/é\n\r\t\u{1f}\u{7f}".utf8)
        #expect(String(decoding: writer.bytes, as: UTF8.self) == #""\"\\/é\#(expected)""#)
    }

    @Test func `commas separate values, but not a name from its value`() {
        var writer: JSONWriter = JSONWriter(escaping: .letters)
        writer.begin("{")
        for name in ["a", "b"] {
            writer.write(string: name.utf8)
            writer.endName()
            writer.begin("[")
            writer.write(json: "1")
            writer.writeString { $0 += "x".utf8 }
            writer.end("]")
        }
        writer.end("}")
        #expect(String(decoding: writer.bytes, as: UTF8.self) == #"{"a":[1,"x"],"b":[1,"x"]}"#)
    }

    @Test func `an error has the offset after the white space, and a word ends at its limit`() {
        Array("[ 1234 \t?".utf8).withUnsafeBytes { bytes in
            var scanner: JSONScanner = JSONScanner(bytes, from: 2)
            let word: Range<Int> = scanner.word(limit: 3) { $0 != " " }
            #expect(word == 2..<5)
            scanner.offset += 1
            #expect(throws: JSONScanner.Malformed(offset: 8)) { try scanner.expect("]") }
        }
    }

    @Test func `every string of up to three pieces is read as Foundation reads it`() {
        let pieces: [String] = [
            "", "a", "fifteen letters", "é", "\"", "\\", #"\\"#, #"\""#, #"\/"#, #"\b\f\n\r\t"#, #"\x"#, #"\u"#, "00",
            #"\u0000"#,
            #"\u00E9"#, #"\ud83d"#, #"\ude00"#, #"\uffff"#,
        ]
        for content in pieces.flatMap({ first in pieces.flatMap { second in pieces.map { first + second + $0 } } }) {
            let json: [UInt8] = Array("\"\(content)\"".utf8)
            let read: [UInt8]? = json.withUnsafeBytes { bytes in
                var scanner: JSONScanner = JSONScanner(bytes, from: 1)
                guard let (range, hasEscapes) = scanner.restOfString(), scanner.peek() == nil else { return nil }
                return hasEscapes ? JSONEscaping.unescape(.init(rebasing: bytes[range])) : Array(bytes[range])
            }
            let expected: String? = try? JSONDecoder().decode(String.self, from: Data(json))
            #expect(read == expected.map { Array($0.utf8) }, "\(content)")
        }
    }
}
