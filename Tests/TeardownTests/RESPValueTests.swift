import NIOCore
import Testing

@testable import Teardown

@Suite struct RESPValueTests {
    @Test func `a command is an array of its words, whatever bytes they have`() {
        let words = [ByteBuffer(string: "SET"), ByteBuffer(string: "a"), ByteBuffer(bytes: [13, 10, 255])]
        let expected = Array("*3\r\n$3\r\nSET\r\n$1\r\na\r\n$3\r\n".utf8) + [13, 10, 255, 13, 10]
        #expect(Array(RESPValue.encoded(words).readableBytesView) == expected)
    }

    @Test func `replies are read once they are complete`() throws {
        let text = "+OK\r\n-ERR no\r\n:-12\r\n$5\r\na\r\nbc\r\n$-1\r\n*2\r\n$0\r\n\r\n*1\r\n:1\r\n*-1\r\n"
        let expected: [RESPValue] = [
            .text("OK"), .error("ERR no"), .number(-12), .bytes(ByteBuffer(string: "a\r\nbc")), .null,
            .array([.bytes(ByteBuffer()), .array([.number(1)])]), .null,
        ]
        let decoder = RESPDecoder()
        var buffer = ByteBuffer()
        var values: [RESPValue] = []
        for byte in text.utf8 {
            buffer.writeInteger(byte)
            while let value = try decoder.decode(buffer: &buffer) { values.append(value) }
        }
        #expect(values == expected)
        #expect(buffer.readableBytes == 0)
    }

    @Test(arguments: [
        "OK\r\n", "+\n", "\r\n", ":x\r\n", "$-2\r\n", "$99999999999\r\n", "$1\r\nabc", "*99999999\r\n",
        String(repeating: "*1\r\n", count: 20), String(repeating: "x", count: 70_000),
    ])
    func `anything else is an error`(text: String) {
        var buffer = ByteBuffer(string: text)
        #expect(throws: InvalidReply.self) { try RESPDecoder().decode(buffer: &buffer) }
    }
}
