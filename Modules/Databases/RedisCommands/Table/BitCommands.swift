import StateMachines

/// The commands that take a string for a row of bits. Bit 0 is the highest of the first byte.
enum BitCommands {
    static let all: [ValueCommand] = [
        .read("getbit", 3) { try perform([BitFieldOperation(field: BitField(bitAt: $0[2]), action: .get)], $0)[0] },
        .read("bitcount", -2, count),
        .read("bitpos", -3, position),
        .read("bitfield_ro", -2) { try fields($0, isReadOnly: true) },
        .write("setbit", 4, set),
        .write("bitfield", -2) { try fields($0, isReadOnly: false) },
    ]

    /// `SETBIT key offset bit`
    private static func set(_ call: Invocation) throws -> Reply {
        let field = try BitField(bitAt: call[2])
        guard let bit = call[3].decimal, bit == 0 || bit == 1 else {
            throw CommandError("bit is not an integer or out of range")
        }
        return try perform([BitFieldOperation(field: field, action: .set(bit))], call)[0]
    }

    /// `BITFIELD key [GET type offset | SET type offset value | INCRBY type offset amount | OVERFLOW mode] …`
    private static func fields(_ call: Invocation, isReadOnly: Bool) throws -> Reply {
        let operations = try BitFieldOperation.parse(call.arguments.dropFirst(2))
        if isReadOnly, operations.contains(where: \.isWrite) {
            throw CommandError("BITFIELD_RO only supports the GET subcommand")
        }
        return .array(try perform(operations, call))
    }

    private static func perform(_ operations: [BitFieldOperation], _ call: Invocation) throws -> [Reply] {
        let start = operations.map(\.field.startByte).min() ?? 0
        let end = operations.map(\.field.endByte).max() ?? 0
        var replies: [Reply] = []
        /// Performs the operations on the bytes from `start` on, and returns whether any has changed them.
        func perform(on bytes: inout ByteBuffer) -> Bool {
            var isChanged = false
            for var operation in operations {
                operation.field.moveOrigin(toByte: start)
                let old = operation.field.value(in: bytes)
                replies.append(operation.perform(on: &bytes))
                if operation.field.value(in: bytes) != old { isChanged = true }
            }
            return isChanged
        }
        if let written = operations.filter(\.isWrite).map(\.field.endByte).max() {
            // The string grows for a write, even if that then fails by overflow, but not for a read.
            let length = written == end ? end : max(written, min(end, try call.value.stringLength()))
            try call.value.changeString(in: start..<length, perform)
        } else {
            var bytes = try call.value.string(in: start..<end)
            _ = perform(on: &bytes)
        }
        return replies
    }

    /// `BITCOUNT key [first last [BYTE | BIT]]`
    private static func count(_ call: Invocation) throws -> Reply {
        guard let bytes = try call.value.string() else { return .integer(0) }
        guard [2, 4, 5].contains(call.arguments.count) else { throw CommandError.syntax }
        let (first, last) = try (call.argument(2)?.integer() ?? 0, call.argument(3)?.integer() ?? -1)
        guard first >= 0 || first <= last else { return .integer(0) }
        let bits = Bits(of: bytes, from: first, through: last, unit: try unit(call.argument(4)))
        return bytes.withUnsafeReadableBytes { bytes in
            .integer(bits.bytes.reduce(0) { $0 + (bytes[$1] & bits.mask(ofByte: $1)).nonzeroBitCount })
        }
    }

    /// `BITPOS key bit [first [last [BYTE | BIT]]]`
    private static func position(_ call: Invocation) throws -> Reply {
        let bit = try call[2].integer()
        guard bit == 0 || bit == 1 else { throw CommandError("The bit argument must be 1 or 0.") }
        guard let bytes = try call.value.string() else { return .integer(bit == 1 ? -1 : 0) }
        guard call.arguments.count <= 6 else { throw CommandError.syntax }
        let (first, unit, last) = try (call.argument(3)?.integer(), unit(call.argument(5)), call.argument(4)?.integer())
        let bits = Bits(of: bytes, from: first ?? 0, through: last ?? -1, unit: unit)
        return bytes.withUnsafeReadableBytes { bytes in
            for index in bits.bytes {
                let matches = (bit == 1 ? bytes[index] : ~bytes[index]) & bits.mask(ofByte: index)
                if matches != 0 { return .integer(8 * index + matches.leadingZeroBitCount) }
            }
            // Without an end, the string counts as followed by zeros.
            return .integer(bit == 0 && last == nil && !bits.range.isEmpty ? bits.range.upperBound : -1)
        }
    }

    /// Returns the number of bits in the unit of a range.
    private static func unit(_ argument: ByteBuffer?) throws -> Int {
        switch argument?.keyword {
        case nil, "byte": 8
        case "bit": 1
        default: throw CommandError.syntax
        }
    }

    /// A range of bits within a string.
    private struct Bits {
        let range: Range<Int>

        init(of string: ByteBuffer, from first: Int, through last: Int, unit: Int) {
            let units = Range(inString: first, through: last, of: string.readableBytes * 8 / unit)
            range = units.lowerBound * unit..<units.upperBound * unit
        }

        /// The bytes that have any of the bits.
        var bytes: Range<Int> { range.lowerBound / 8..<(range.upperBound + 7) / 8 }

        func mask(ofByte index: Int) -> UInt8 {
            (UInt8.max >> max(range.lowerBound - 8 * index, 0))
                & (UInt8.max << max(8 * index + 8 - range.upperBound, 0))
        }
    }
}
