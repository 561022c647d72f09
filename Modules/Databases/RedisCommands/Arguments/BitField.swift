import StateMachines

/// An integer of 1 to 64 bits at any place in a string, with its highest bit first.
struct BitField {
    private var offset: Int
    private let width: Int
    private let isSigned: Bool

    /// Parses the offset of a single bit.
    init(bitAt offset: ByteBuffer) throws {
        (width, isSigned) = (1, false)
        self.offset = try Self.offset(offset, unit: 1)
    }

    /// Parses a type such as `i16` or `u8`, and an offset in bits or, after `#`, in fields of that type.
    init(type: ByteBuffer, offset: ByteBuffer) throws {
        var (type, offset) = (type, offset)
        isSigned = type.skip("i")
        guard isSigned || type.skip("u"), let width = type.decimal, (1...(isSigned ? 64 : 63)).contains(width) else {
            throw CommandError(
                "Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.")
        }
        self.width = width
        let unit = offset.skip("#") ? width : 1
        self.offset = try Self.offset(offset, unit: unit)
    }

    /// Redis allows the bits of a string of 512 MiB.
    private static func offset(_ argument: ByteBuffer, unit: Int) throws -> Int {
        guard let count = argument.decimal, (0...Int(UInt32.max) / unit).contains(count) else {
            throw CommandError("bit offset is not an integer or out of range")
        }
        return count * unit
    }

    /// Makes it a field of the part of its string that begins at a byte.
    mutating func moveOrigin(toByte origin: Int) { offset -= 8 * origin }

    var startByte: Int { offset / 8 }

    /// The length of the shortest string that has the field.
    var endByte: Int { (offset + width + 7) / 8 }

    /// The numbers that the field can have.
    var values: ClosedRange<Int128> {
        let count = Int128(1) << width
        return isSigned ? -count / 2...count / 2 - 1 : 0...count - 1
    }

    /// Returns the number of the field that has the same low bits as another.
    func wrapping(_ number: Int128) -> Int128 {
        values.lowerBound + (number - values.lowerBound) & (Int128(1) << width - 1)
    }

    /// Returns a number as Redis passes it to the field: a negative one is huge if the field is not signed.
    func argument(_ number: Int) -> Int128 { isSigned ? Int128(number) : Int128(UInt(bitPattern: number)) }

    /// Reads the field. Bits beyond the end of the string are 0.
    func value(in string: ByteBuffer) -> Int { Int(wrapping(window(in: string) >> lowBitCount)) }

    /// Writes the low bits of a number into a string that has the field.
    func write(_ number: Int128, into string: inout ByteBuffer) {
        let mask = (Int128(1) << width - 1) << lowBitCount
        let window = (window(in: string) & ~mask) | (number << lowBitCount & mask)
        for index in offset / 8..<endByte {
            let byte = UInt8(truncatingIfNeeded: window >> (8 * (endByte - 1 - index)))
            string.setInteger(byte, at: string.readerIndex + index)
        }
    }

    /// The number of bits that follow the field in its last byte.
    private var lowBitCount: Int { 8 * endByte - offset - width }

    /// Returns the bytes that have any bit of the field, at most nine, as one number.
    private func window(in string: ByteBuffer) -> Int128 {
        (offset / 8..<endByte).reduce(0) { window, index in
            window << 8 | Int128(string.getInteger(at: string.readerIndex + index, as: UInt8.self) ?? 0)
        }
    }
}

/// One of the operations of `BITFIELD`.
struct BitFieldOperation {
    enum Action: Equatable {
        case get
        case set(Int)
        case increment(Int)
    }

    /// What becomes of a result that the field cannot have.
    enum Overflow: String {
        case wrap, fail
        case saturate = "sat"
    }

    var field: BitField
    var action: Action
    var overflow = Overflow.wrap

    var isWrite: Bool { action != .get }

    static func parse(_ arguments: ArraySlice<ByteBuffer>) throws -> [BitFieldOperation] {
        var (rest, overflow, operations) = (arguments, Overflow.wrap, [BitFieldOperation]())
        func add(_ action: @autoclosure () throws -> Action) throws {
            let field = try BitField(type: rest.removeFirst(), offset: rest.removeFirst())
            operations.append(BitFieldOperation(field: field, action: try action(), overflow: overflow))
        }
        while let name = rest.popFirst()?.keyword {
            switch (name, rest.count) {
            case ("get", 2...): try add(.get)
            case ("set", 3...): try add(.set(rest.removeFirst().integer()))
            case ("incrby", 3...): try add(.increment(rest.removeFirst().integer()))
            case ("overflow", 1...):
                guard let mode = Overflow(rawValue: rest.removeFirst().keyword) else {
                    throw CommandError("Invalid OVERFLOW type specified")
                }
                overflow = mode
            default: throw CommandError.syntax
            }
        }
        return operations
    }

    /// Performs the operation on a string, which has to include a field that is written.
    func perform(on string: inout ByteBuffer) -> Reply {
        let old = field.value(in: string)
        return switch action {
        case .get: .integer(old)
        case .set(let number): write(field.argument(number), into: &string) == nil ? .null : .integer(old)
        case .increment(let amount): write(Int128(old) + Int128(amount), into: &string).map(Reply.integer) ?? .null
        }
    }

    /// Writes a number, and returns what it has become, or `nil` if it has failed.
    private func write(_ number: Int128, into string: inout ByteBuffer) -> Int? {
        let nearest = min(max(number, field.values.lowerBound), field.values.upperBound)
        guard nearest == number || overflow != .fail else { return nil }
        field.write(overflow == .saturate ? nearest : number, into: &string)
        return field.value(in: string)
    }
}
