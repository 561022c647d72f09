import StateMachines

/// An exact decimal number of at most 38 digits: zero, or of a magnitude from 1e-130 to below 1e126.
package struct Number: Equatable, Sendable {
    private static let digitLimit: Int = 38
    private static let magnitudes: ClosedRange<Int> = -130...125
    private static let powers: [UInt128] = (0..<digitLimit).reduce(into: [1]) { $0.append($0[$1] * 10) }
    private static let tooPrecise: TableError = .validation(
        "Attempting to store more than 38 significant digits in a Number: a number is never rounded")

    /// The digits, without zeros at their end.
    private var coefficient: UInt128
    /// The power of ten of the last digit.
    private var exponent: Int
    private var isNegative: Bool

    private init(_ digits: UInt128, exponent: Int, isNegative: Bool) {
        (coefficient, self.exponent, self.isNegative) = digits == 0 ? (0, 0, false) : (digits, exponent, isNegative)
        while coefficient != 0, coefficient % 10 == 0 {
            coefficient /= 10
            self.exponent += 1
        }
    }

    package init(_ integer: Int) {
        self.init(UInt128(integer.magnitude), exponent: 0, isNegative: integer < 0)
    }

    /// Reads a text such as `-12.5e3`.
    package init(text: ByteBuffer) throws(TableError) {
        guard let number = try text.withUnsafeReadableBytes(Self.parse) else {
            throw .validation("The parameter cannot be converted to a numeric value: \(String(buffer: text))")
        }
        self = try number.checked()
    }

    private static func parse(_ text: UnsafeRawBufferPointer) throws(TableError) -> Number? {
        var place: Int = 0
        func skip(_ mark: Unicode.Scalar) -> Bool {
            guard place < text.count, text[place] == UInt8(ascii: mark) else { return false }
            place += 1
            return true
        }
        func digit() -> Int? {
            guard place < text.count, text[place] &- 0x30 < 10 else { return nil }
            place += 1
            return Int(text[place - 1] - 0x30)
        }
        var (digits, count, zeros): (UInt128, Int, Int) = (0, 0, 0)
        func readDigits() throws(TableError) -> Int {
            let start: Int = place
            while let next = digit() {
                if next == 0 {
                    if count > 0 { zeros += 1 }
                    continue
                }
                count += zeros + 1
                guard count <= digitLimit else { throw tooPrecise }
                (digits, zeros) = (digits * powers[zeros + 1] + UInt128(next), 0)
            }
            return place - start
        }
        let isNegative: Bool = !skip("+") && skip("-")
        let whole: Int = try readDigits()
        let fraction: Int = skip(".") ? try readDigits() : 0
        var power: Int = 0
        if skip("e") || skip("E") {
            let sign: Int = !skip("+") && skip("-") ? -1 : 1
            guard place < text.count else { return nil }
            while let next = digit() { power = min(power * 10 + next, 1 << 40) }
            power *= sign
        }
        guard whole + fraction > 0, place == text.count else { return nil }
        return Number(digits, exponent: power + zeros - fraction, isNegative: isNegative)
    }

    private func checked() throws(TableError) -> Number {
        guard magnitude <= Self.magnitudes.upperBound else {
            throw .validation(
                "Number overflow. Attempting to store a number with magnitude larger than supported range")
        }
        guard magnitude >= Self.magnitudes.lowerBound else {
            throw .validation(
                "Number underflow. Attempting to store a number with magnitude smaller than supported range")
        }
        guard digitCount <= Self.digitLimit else { throw Self.tooPrecise }
        return self
    }

    private var digitCount: Int {
        // 1233 / 4096 is about log10(2).
        let estimate: Int = ((128 - coefficient.leadingZeroBitCount) * 1233) >> 12
        return coefficient < Self.powers[estimate] ? estimate : estimate + 1
    }

    /// The power of ten of the first digit.
    private var magnitude: Int { exponent + digitCount - 1 }
    private var sign: Int { coefficient == 0 ? 0 : isNegative ? -1 : 1 }

    package var negated: Number { Number(coefficient, exponent: exponent, isNegative: !isNegative) }

    /// Returns the sum, and throws if it would have to be rounded.
    package func adding(_ other: Number) throws(TableError) -> Number {
        guard sign != 0, other.sign != 0 else { return sign == 0 ? other : self }
        let (coarse, fine): (Number, Number) = exponent > other.exponent ? (self, other) : (other, self)
        let shift: Int = coarse.exponent - fine.exponent
        // From 2e38 on, the sum has 39 digits, and the last of them is not 0.
        guard shift <= Self.digitLimit, coarse.coefficient < 2 * Self.powers[Self.digitLimit - shift] else {
            throw Self.tooPrecise
        }
        let (left, right): (UInt128, UInt128) = (coarse.coefficient * Self.powers[shift], fine.coefficient)
        let digits: UInt128 = sign == other.sign ? left + right : max(left, right) - min(left, right)
        return try Number(digits, exponent: fine.exponent, isNegative: (left > right ? coarse : fine).isNegative)
            .checked()
    }

    /// The size by DynamoDB's rules, which count the pairs of digits on each side of the point.
    var byteCount: Int { sign == 0 ? 1 : magnitude >> 1 - exponent >> 1 + (isNegative ? 3 : 2) }

    /// The next integer, unless the number is negative or has more than 19 digits before its point.
    var roundedUp: UInt64? {
        guard !isNegative, magnitude < 19 else { return nil }
        guard exponent < 0 else { return UInt64(coefficient * Self.powers[exponent]) }
        return magnitude < 0 ? 1 : UInt64(coefficient / Self.powers[-exponent]) + 1
    }

    /// Bytes whose order is that of the numbers: the sign, the magnitude, and the digits in pairs.
    package var keyBytes: ByteBuffer {
        var bytes: [UInt8] = [UInt8(sign + 2)]
        guard sign != 0 else { return ByteBuffer(bytes: bytes) }
        let mask: UInt8 = isNegative ? 0xff : 0
        bytes.append(UInt8(magnitude - Self.magnitudes.lowerBound) ^ mask)
        var rest: UInt128 = digitCount.isMultiple(of: 2) ? coefficient : coefficient * 10
        while rest > 0 {
            bytes.insert(UInt8(rest % 100 + 1) ^ mask, at: 2)
            rest /= 100
        }
        // A negative number comes after those that have further digits.
        if isNegative { bytes.append(0xff) }
        return ByteBuffer(bytes: bytes)
    }
}

extension Number: Comparable {
    package static func < (left: Number, right: Number) -> Bool {
        guard left.sign == right.sign else { return left.sign < right.sign }
        func rank(_ number: Number) -> (Int, UInt128) {
            (number.magnitude, number.coefficient * powers[digitLimit - number.digitCount])
        }
        return left.isNegative ? rank(right) < rank(left) : rank(left) < rank(right)
    }
}

extension Number: CustomStringConvertible {
    /// The number without an exponent, as DynamoDB writes it.
    package var description: String {
        var text: String = UInt64(exactly: coefficient).map { String($0) } ?? String(coefficient)
        if exponent >= 0 {
            text += String(repeating: "0", count: exponent)
        } else if magnitude < 0 {
            text = "0." + String(repeating: "0", count: -magnitude - 1) + text
        } else {
            text.insert(".", at: text.utf8.index(text.endIndex, offsetBy: exponent))
        }
        return isNegative ? "-" + text : text
    }
}

extension Number {
    /// The most bytes that ``write(to:)`` writes.
    static let packedByteLimit: Int = 18

    init(from reader: inout FieldReader) throws(DecodingFailure) {
        let head: Int = try reader.decodeCount(limit: 33, "number")
        self.init(0)
        guard head != 0 else { return }
        let first: Int = Int(try reader.decodeInteger(as: UInt8.self, "number")) + Self.magnitudes.lowerBound
        for _ in 0..<head / 2 {
            coefficient = coefficient << 8 | UInt128(try reader.decodeInteger(as: UInt8.self, "number"))
        }
        guard coefficient % 10 != 0, width == head / 2, digitCount <= Self.digitLimit else { throw .invalid("number") }
        (exponent, isNegative) = (first - digitCount + 1, head % 2 == 1)
    }

    func write(to writer: inout FieldWriter) {
        writer.writeInteger(UInt8(width * 2 + (isNegative ? 1 : 0)))
        guard sign != 0 else { return }
        writer.writeInteger(UInt8(magnitude - Self.magnitudes.lowerBound))
        for place in (0..<width).reversed() {
            writer.writeInteger(UInt8(truncatingIfNeeded: coefficient >> (8 * place)))
        }
    }

    private var width: Int { 16 - coefficient.leadingZeroBitCount / 8 }
}
