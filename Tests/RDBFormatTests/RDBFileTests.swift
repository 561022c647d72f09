import StateMachines
import Testing

@testable import RDBFormat

private func bytes(_ digits: String) -> ByteBuffer {
    let values = digits.compactMap(\.hexDigitValue)
    return ByteBuffer(bytes: stride(from: 0, to: values.count, by: 2).map { UInt8(values[$0] << 4 | values[$0 + 1]) })
}

private func text(_ string: String) -> ByteBuffer { ByteBuffer(string: string) }

private func items(of value: RDBValue) throws -> [RDBItem] {
    var all: [RDBItem] = []
    while let item = try value.next() { all.append(item) }
    return all
}

/// Reads a file in pieces of three bytes, and describes its records.
private func records(in all: ByteBuffer) throws -> [String] {
    var (rest, lines) = (all, [String]())
    let file = try RDBFile(RDBInput { rest.readSlice(length: min(3, rest.readableBytes)) ?? ByteBuffer() })
    while let record = try file.next() {
        switch record {
        case .key(let key): lines.append("\(key.database) \(key.name.numeral) \(key.expiry) \(key.value.flaw ?? "")")
        case .functions(let title): lines.append(title.numeral)
        case .moduleData(let name): lines.append(name)
        case .oversizedKey: lines.append("oversized")
        case .memberExpiries(let name, let database): lines.append("members of \(database) \(name.numeral)")
        }
    }
    return lines + ["then \(file.streamDatabase)"]
}

@Suite struct RDBFileTests {
    private static let (a, b) = (text("a"), text("b"))
    private static let ziplist = "11 11000000 0d000000 0200 000161 03fefb ff"
    private static let listpack = "0d 0d000000 0200 816102 dffb02 ff"
    private static let pair: [RDBItem] = [.element(a), .element(text("-5"))]
    /// A stream with a group and a pending entry, up to its consumers.
    private static let pending = "00 00 0502 0000 0000 01 01 0161 0502 01 01 \(rawID) 0000000000000000 03"
    private static let rawID = "0000000000000005 0000000000000002"
    private static let nameless = "00 0000000000000000 ffffffffffffffff"
    private static let released: [RDBItem] = [
        .state(last: .init(5, 2), added: 1, lastDeleted: .init(0, 0)), .group(a, last: .init(5, 2), read: 1),
        .delivery(.init(5, 2), group: a, time: 0, count: 3), .consumer(text(""), group: a, seen: 0),
        .owner(.init(5, 2), group: a, consumer: text("")),
    ]
    private static let encodings: [(String, [RDBItem])] = [
        ("00 c1 d4fe", [.element(text("-300"))]),
        ("00 c3 06 0c 016162 e00101", [.element(text("abababababab"))]),
        ("01 8000000002 400161 c0fb", pair),
        ("03 02 0161 03312e35 0162 ff", [.scored(a, score: 1.5), .scored(b, score: -.infinity)]),
        ("05 01 0161 000000000000f83f", [.scored(a, score: 1.5)]),
        ("09 09 01 0161 0102 62 0000 ff", [.field(a, value: b)]),
        ("0a \(ziplist)", pair),
        (
            "0a 16 16000000 0c000000 ffff 00fd fe02000000 f0000080 ff",
            [.element(text("12")), .element(text("-8388608"))]
        ),
        ("0b 0c 02000000 02000000 ffff 0001", [.element(text("-1")), .element(text("256"))]),
        ("0c \(ziplist)", [.scored(a, score: -5)]),
        ("0d \(ziplist)", [.field(a, value: text("-5"))]),
        ("0e 02 \(ziplist) \(ziplist)", pair + pair),
        ("10 \(listpack)", [.field(a, value: text("-5"))]),
        ("12 02 01 0162 02 \(listpack)", [.element(b)] + pair),
        ("14 \(listpack)", pair),
        (
            "0f 00 00 0502 01 0161 0501 00 00",
            [.state(last: .init(5, 2), added: 0, lastDeleted: .init(0, 0)), .group(a, last: .init(5, 1), read: -1)]
        ),
        ("1a \(pending) 01 \(nameless) 01 \(rawID)  4064 4064 01 0170 01 0169 0502 01 00", released),
        ("1b \(pending) 00  01 \(rawID)  4064 4064 00 00 00", released),
        ("1b \(pending) 01 \(nameless) 00  01 \(rawID)  4064 4064 00 00 00", released),
    ]
    private static let stream: [RDBItem] = [
        .entry(.init(1, 9), fields: [a, b]),
        .entry(.init(.max, 0), fields: [b, a, a, ByteBuffer(repeating: 7, count: 130)]),
        .state(last: .init(.max, 1), added: 3, lastDeleted: .init(2, 2)), .group(a, last: .init(1, 9), read: 1),
        .delivery(.init(1, 9), group: a, time: 77, count: 2), .consumer(a, group: a, seen: 5),
        .consumer(b, group: a, seen: 6), .owner(.init(1, 9), group: a, consumer: b),
        .group(b, last: .init(0, 0), read: -1),
    ]
    private static let file: ByteBuffer = {
        let module = "81 45e25238df912c03 0202 0300000000 040000000000000000 050161 00"
        var file = text("REDIS0012")
        file.writeImmutableBuffer(
            bytes(
                """
                fa 0e7265706c2d73747265616d2d6462 c004  f5 04 23210a78  f7 \(module)  fe03 fb0201 f4010101
                fc e803000000000000 f805 0e 0161 01 \(ziplist)  f9ff 07 0162 \(module)  fd 02000000 00 c007 00  ff
                """))
        file.writeInteger(CRC64.of(file), endianness: .little)
        return file
    }()

    @Test func `the checksum has the check value of its polynomial`() {
        #expect(CRC64.of(text("6789"), after: CRC64.of(text("12345"))) == 0xE9C6_D914_C4B8_D9CA)
    }

    @Test(arguments: encodings)
    func `each encoding gives its items`(digits: String, expected: [RDBItem]) throws {
        let input = RDBInput(bytes: bytes(digits))
        let value = try RDBValue(payload: input, version: 11)
        #expect(try items(of: value) == expected && input.isAtEnd() && value.flaw == nil && !value.hasFieldExpiry)
    }

    @Test(arguments: [
        ("18 0100000000000000 01 01 0161 0162", 12), ("16 01 0161 0162 0100000000000000", 80),
        ("19 0100000000000000 0f 0f000000 0300 816102 816202 0101 ff", 12),
    ])
    func `the expiry of a field is noted`(digits: String, version: Int) throws {
        let value = try RDBValue(payload: RDBInput(bytes: bytes(digits)), version: version)
        #expect(try items(of: value) == [.field(Self.a, value: Self.b)] && value.hasFieldExpiry)
    }

    @Test(arguments: [
        "00 c3 02 03 2005", "00 c3 02 02 0061", "05 01 0161 000000000000f87f", "0b 08 00000000 05000000",
        "14 0a 0a000000 0200 816102 ff", "10 0a 0a000000 0100 816102 ff", "01 81ffffffffffffffff", "16 00",
    ])
    func `a malformed value is an error`(digits: String) {
        #expect(throws: RDBFailure.self) { try RDBValue(payload: RDBInput(bytes: bytes(digits)), version: 12).skip() }
    }

    @Test(arguments: [("0940", "4009", "00ffff"), ("0840", "4008", "7fff")])
    func `an entry of 16,383 bytes has either spelling of its length`(inner: String, outer: String, back: String) throws
    {
        let digits =
            "14 800000\(outer) \(inner)0000 0100 f0fa3f0000 \(String(repeating: "07", count: 16_378)) \(back) ff"
        let value = try RDBValue(payload: RDBInput(bytes: bytes(digits)), version: 11)
        #expect(try items(of: value) == [.element(ByteBuffer(repeating: 7, count: 16_378))])
    }

    @Test func `a file gives its records, and an expiry belongs to one key`() throws {
        #expect(
            try records(in: Self.file) == [
                "#!", "ReJSON-RL", "3 a 1000 ", "3 b 0 it has the type ReJSON-RL of a module", "3 7 2000 ", "then 4",
            ])
    }

    @Test func `an array is skipped, and the next key is read`() throws {
        var file = text("REDIS0014")
        let array = "04 0106 03030178 04010500000000000000 0502000000000000f83f 06000179"
        file.writeImmutableBuffer(bytes("1c 0161 \(array)  00 0162 00  ff 0000000000000000"))
        #expect(try records(in: file) == ["0 a 0 it has the type array of Redis 8.8", "0 b 0 ", "then 0"])
    }

    @Test(arguments: [("VALKEY080", RDBFailure.Kind.unfinished), ("REDIS0014", .unknown)])
    func `only Valkey's opcode 243 is a migration`(header: String, kind: RDBFailure.Kind) {
        let failure = #expect(throws: RDBFailure.self) {
            try records(in: ByteBuffer(bytes: Array(header.utf8) + [243]))
        }
        #expect(failure?.kind == kind)
    }

    @Test func `the expiries that KeyDB saves after a key are noted once`() throws {
        let expiry = "\u{13}keydb-subexpire-key\u{1}a", time = "\u{14}keydb-subexpire-when\u{1}9"
        let properties = [expiry, time, expiry, time].flatMap { [0xFA] + $0.utf8 }
        var file = text("REDIS0009")
        file.writeImmutableBuffer(bytes("fe03 02 0173 01 0161"))
        file.writeBytes(properties)
        file.writeImmutableBuffer(bytes("00 016b 0176 ff 0000000000000000"))
        #expect(try records(in: file) == ["3 s 0 ", "members of 3 s", "3 k 0 ", "then 0"])
    }

    @Test func `each cut names its offset, and each changed byte is found`() {
        let all = Array(Self.file.readableBytesView)
        for index in all.indices {
            let failure = #expect(throws: RDBFailure.self) { try records(in: ByteBuffer(bytes: all[..<index])) }
            #expect(failure?.kind == .cut && failure?.offset == index)
            var changed = all
            changed[index] ^= 0x10
            #expect(throws: RDBFailure.self) { try records(in: ByteBuffer(bytes: changed)) }
        }
    }

    @Test func `a changed value gives items or an error`() {
        for sample in Self.encodings.map({ bytes($0.0) }) + [DumpPayload.of(.stream, Self.stream)] {
            for index in 0..<sample.readableBytes {
                for byte: UInt8 in [0, 0x7F, 0x80, 0x81, 0xC3, 0xDF, 0xF0, 0xF4, 0xFF] {
                    var changed = sample
                    changed.setInteger(byte, at: index)
                    do { try RDBValue(payload: RDBInput(bytes: changed), version: 12).skip() } catch {
                        #expect((error as? RDBFailure)?.offset ?? .max <= sample.readableBytes)
                    }
                }
            }
        }
    }

    @Test func `a huge collection is read no further than its next item, and a huge string is skipped`() throws {
        var pieces = ["01 81 0000010000000000", "c3 01 807fffffff 00", "0161", "0162"].map(bytes)[...]
        let value = try RDBValue(payload: RDBInput { pieces.popFirst() ?? ByteBuffer() }, version: 9)
        #expect(try value.next() == .element(Self.a) && pieces.count == 1 && value.flaw != nil)
    }

    @Test func `a payload has its items, and its version under the checksum`() throws {
        var payload = DumpPayload.of(.stream, Self.stream)
        let (input, version) = try #require(DumpPayload.open(payload))
        #expect(try items(of: RDBValue(payload: input, version: version)) == Self.stream && version == 10)
        payload.setInteger(UInt8(9), at: payload.writerIndex - 10)
        #expect(DumpPayload.open(payload) == nil && DumpPayload.open(Self.a) == nil)
        #expect(
            DumpPayload.of(.hash, [.field(Self.a, value: Self.b)]).getSlice(at: 0, length: 8)
                == bytes("04 01 0161 0162 0900"))
    }
}
