import Coordinator
import StateMachines

/// Reads and writes the numbers in values as Redis does.
package enum NumberText {
    #if arch(x86_64)
    package typealias Real = Float80
    #else
    package typealias Real = Double
    #endif

    /// The longest text of a real number, in bytes.
    private static let realLimit = 5 * 1024
    private static let fractionDigits = 17
    private static let scale: UInt128 = 100_000_000_000_000_000

    /// Returns the sum of a value, or of 0 if there is none, and an integer.
    package static func sum(of value: ByteBuffer?, _ amount: Int64) throws(RequestFailure) -> Int64 {
        let text = value.map { $0.readableBytes <= 20 ? String(buffer: $0) : "" } ?? "0"
        // Only the form that is written: no plus, space or leading zero.
        guard let number = Int64(text), String(number) == text else {
            throw .invalid("value is not an integer or out of range")
        }
        let (sum, overflows) = number.addingReportingOverflow(amount)
        guard !overflows else { throw .invalid("increment or decrement would overflow") }
        return sum
    }

    /// Returns the sum of a value, or of 0 if there is none, and a real number.
    package static func sum(of value: ByteBuffer?, real amount: ByteBuffer) throws(RequestFailure) -> String {
        let sum = try real(in: value ?? ByteBuffer(string: "0"), as: Real.self) + real(in: amount, as: Real.self)
        guard sum.isFinite else { throw .invalid("increment would produce NaN or Infinity") }
        let digits = text(of: sum.magnitude)
        return sum < 0 && digits != "0" ? "-" + digits : digits
    }

    /// Parses a real number, which may be infinite.
    package static func real<Number: BinaryFloatingPoint & LosslessStringConvertible>(
        in bytes: ByteBuffer, as type: Number.Type
    ) throws(RequestFailure) -> Number {
        let text = bytes.readableBytes < realLimit ? String(buffer: bytes).lowercased() : ""
        let exponentMark: Character = text.contains("x") ? "p" : "e"
        // Swift stops at a null byte, and rounds a number that is too large or too small to infinity or zero.
        guard let number = Number(text), !number.isNaN, !text.utf8.contains(0), number.isFinite || text.contains("i"),
            !number.isZero || text.prefix(while: { $0 != exponentMark }).allSatisfy({ "+-.0x".contains($0) })
        else { throw .invalid("value is not a valid float") }
        return number
    }

    /// Writes a number with up to 17 digits after the point, and without an exponent.
    private static func text(of number: Real) -> String {
        guard number >= 0x1p-60 else { return "0" }
        if Real.significandBitCount < 63, case let shortest = "\(number)", !shortest.contains("e") {
            // 17 digits would show the rounding of these few bits: 10.59999999999999964 for 10.6.
            return shortest.hasSuffix(".0") ? String(shortest.dropLast(2)) : shortest
        }
        let significand = UInt128(number.significandBitPattern) | 1 << Real.significandBitCount
        let shift = Int(number.exponent) - Real.significandBitCount
        guard shift < 0 else { return text(of: significand, doubled: shift) }
        let (exact, half) = (significand * scale, UInt128(1) << (-shift - 1))
        let (lower, rest) = exact.quotientAndRemainder(dividingBy: 2 * half)
        let rounded = rest > half || rest == half && !lower.isMultiple(of: 2) ? lower + 1 : lower
        var fraction = padded(rounded % scale)
        while fraction.last == "0" { fraction.removeLast() }
        return "\(rounded / scale)" + (fraction.isEmpty ? "" : "." + fraction)
    }

    private static func text(of significand: UInt128, doubled count: Int) -> String {
        // The groups of 17 digits, the lowest first.
        var groups = [significand % scale, significand / scale]
        for done in stride(from: 0, to: count, by: 56) {
            var carry: UInt128 = 0
            for index in groups.indices {
                (carry, groups[index]) = (groups[index] << min(56, count - done) + carry).quotientAndRemainder(
                    dividingBy: scale)
            }
            if carry > 0 { groups.append(carry) }
        }
        return String(groups.reversed().flatMap(padded).drop { $0 == "0" })
    }

    private static func padded(_ group: UInt128) -> String {
        String(repeating: "0", count: fractionDigits - String(group).count) + String(group)
    }
}
