import StateMachines
import Testing

@Suite struct ExtensionTests {
    private static func read(_ buffer: ByteBuffer) throws(DecodingFailure) -> [UInt8: String] {
        var fields: [UInt8: String] = [:]
        var rest = buffer
        try rest.decodeExtensions("message") { (tag, field) throws(DecodingFailure) in
            if tag.rawValue < 100 { fields[tag.rawValue] = String(buffer: field) }
            if tag.rawValue == 2 { _ = field.readInteger(as: UInt8.self) }
        }
        return fields
    }

    @Test func `fields are read back, and unknown ones are skipped`() throws {
        var buffer = ByteBuffer()
        #expect(try Self.read(buffer) == [:])
        buffer.writeExtension(ExtensionTag(rawValue: 1)) { $0.writeString("one") }
        buffer.writeExtension(ExtensionTag(rawValue: 7)) { _ in }
        buffer.writeExtension(ExtensionTag(rawValue: 200)) { $0.writeString("later") }
        #expect(try Self.read(buffer) == [1: "one", 7: ""])
    }

    @Test(
        "bytes that are not a list of fields are rejected",
        arguments: [
            [0, 0, 0], [1], [1, 0], [1, 0, 2, 9], [3, 0, 0, 3, 0, 0], [3, 0, 0, 1, 0, 0], [2, 0, 2, 1, 1],
        ] as [[UInt8]])
    func rejected(bytes: [UInt8]) {
        #expect(throws: DecodingFailure.invalid("message")) { try Self.read(ByteBuffer(bytes: bytes)) }
    }

    @Test func `a field that is too long is omitted`() throws {
        var buffer = ByteBuffer()
        buffer.writeExtension(ExtensionTag(rawValue: 1)) { $0.writeRepeatingByte(7, count: 65_536) }
        #expect(buffer.readableBytes == 0)
        buffer.writeExtension(ExtensionTag(rawValue: 3)) { $0.writeRepeatingByte(65, count: 65_535) }
        #expect(try Self.read(buffer)[3]?.utf8.count == 65_535)
    }
}
