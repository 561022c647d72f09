import StateMachines

/// The result of `DUMP`, and the argument of `RESTORE`.
///
///     type 1 · value · version 2 · checksum 8
package enum DumpPayload {
    package static let footerBytes: Int = 10

    /// Returns the type with the value, and the version; `nil` if the checksum is wrong.
    package static func open(_ payload: ByteBuffer) -> (input: RDBInput, version: Int)? {
        var rest: ByteBuffer = payload
        guard let body = rest.readSlice(length: payload.readableBytes - footerBytes),
            let version = rest.readSlice(length: 2),
            rest.readInteger(endianness: .little) == CRC64.of(version, after: CRC64.of(body))
        else { return nil }
        return (RDBInput(bytes: body), Self.version(inFooter: version))
    }

    package static func version(inFooter footer: ByteBuffer) -> Int {
        Int(footer.getInteger(at: footer.readerIndex, endianness: .little, as: UInt16.self) ?? 0)
    }

    /// Returns the size of a string in a stream for which no payload suits all servers. Valkey 9 restores the form of
    /// Redis 7, and aborts when it reads the entry.
    package static func unportableSize(in items: [RDBItem]) -> Int? {
        for case .entry(_, let fields) in items {
            // A long string has a header of five bytes.
            for field in fields where PackedNode.hasTwoSpellings(5 + field.readableBytes) { return field.readableBytes }
        }
        return nil
    }

    /// Returns the payload for items in the order in which ``RDBValue`` returns them. Redis reads a stream from release
    /// 7.0 on, and the other kinds from 5.0 on.
    package static func of(_ kind: RDBKind, _ items: [RDBItem]) -> ByteBuffer {
        let type: UInt8 =
            switch kind {
            case .string: 0
            case .list: 1
            case .set: 2
            case .hash: 4
            case .sortedSet: 5
            case .stream: 19
            case .array, .module: preconditionFailure("a value of the kind \(kind) has no items")
            }
        var bytes: ByteBuffer = ByteBuffer(integer: type)
        if kind == .stream {
            StreamWriter.write(items, to: &bytes)
        } else {
            if kind != .string { bytes.write(length: items.count) }
            for item in items { write(item, to: &bytes) }
        }
        bytes.writeInteger(UInt16(kind == .stream ? 10 : 9), endianness: .little)
        bytes.writeInteger(CRC64.of(bytes), endianness: .little)
        return bytes
    }

    private static func write(_ item: RDBItem, to bytes: inout ByteBuffer) {
        switch item {
        case .element(let string):
            bytes.write(counted: string)
        case .field(let name, let value):
            bytes.write(counted: name)
            bytes.write(counted: value)
        case .scored(let name, let score):
            bytes.write(counted: name)
            bytes.writeInteger(score.bitPattern, endianness: .little)
        default:
            preconditionFailure("only a stream has the item \(item)")
        }
    }
}

extension ByteBuffer {
    mutating func write(length: some FixedWidthInteger) {
        let number: UInt64 = UInt64(truncatingIfNeeded: length)
        switch number {
        case ..<0x40: writeInteger(UInt8(number))
        case ..<0x4000: writeInteger(UInt16(number) | 0x4000)
        case ...0xFFFF_FFFF: writeMultipleIntegers(UInt8(0x80), UInt32(number))
        default: writeMultipleIntegers(UInt8(0x81), number)
        }
    }

    mutating func write(counted string: ByteBuffer) {
        write(length: string.readableBytes)
        writeImmutableBuffer(string)
    }
}
