import Coordinator
import StateMachines
import Testing

@testable import Consensus

@Suite struct NumberTextTests {
    private static let hasLongReals = NumberText.Real.significandBitCount == 63

    /// Returns the sum, or the text of the failure.
    private func sum(_ value: String?, _ amount: String) -> String {
        do {
            return try NumberText.sum(of: value.map { ByteBuffer(string: $0) }, real: ByteBuffer(string: amount))
        } catch {
            return "\(error)"
        }
    }

    @Test func `integers reach both ends of 64 bits, and not further`() throws {
        let least = ByteBuffer(string: "\(Int64.min)")
        #expect(try NumberText.sum(of: nil, .min) == .min && NumberText.sum(of: least, .max) == -1)
        #expect(throws: RequestFailure.invalid("increment or decrement would overflow")) {
            try NumberText.sum(of: least, -1)
        }
    }

    @Test(
        arguments: [
            (nil, "1.5", "1.5"), ("10.5", "0.1", "10.6"), ("5.0e3", "2.0e2", "5200"), ("1", "-3.25", "-2.25"),
            ("1.5", "-1.5", "0"), ("0", "-1e-30", "0"), ("0", "-2e-18", "0"), ("0x10", "+1", "17"),
            ("0", "0.0625", "0.0625"), ("0", "0x1p63", "9223372036854775808"),
            ("0", "0x1p200", "1606938044258990275541962092341162602522202993782792835301376"),
        ] as [(String?, String, String)])
    func `a sum of reals has no exponent, no zeros at its end, and no negative zero`(
        value: String?, amount: String, result: String
    ) {
        #expect(sum(value, amount) == result)
    }

    /// The first two lie exactly between two numbers of 17 digits.
    @Test(
        .enabled(if: hasLongReals),
        arguments: [
            ("0x1p-18", "0.00000381469726562"), ("0x3p-18", "0.00001144409179688"), ("6e-18", "0.00000000000000001"),
            ("0.999999999999999999", "1"), ("9223372036854775807.5", "9223372036854775807.5"),
        ])
    func `a fraction is rounded to 17 digits, and a tie to the even one`(amount: String, result: String) {
        #expect(sum(nil, amount) == result)
    }

    @Test(arguments: [
        "", "x", " 1", "1 ", "1,5", "1\u{0}2", "nan", "nan(i)", "1e99999", String(repeating: "0", count: 5120),
    ])
    func `what is not a real number is refused as a value and as an amount`(text: String) {
        #expect([sum(text, "1"), sum("1", text)].allSatisfy { $0 == "value is not a valid float" })
    }

    @Test func `a sum must be finite`() {
        let greatest = "\(NumberText.Real.greatestFiniteMagnitude)"
        for (value, amount) in [("1", "inf"), ("-Infinity", "1"), ("INF", "-INF"), (greatest, greatest)] {
            #expect(sum(value, amount) == "increment would produce NaN or Infinity")
        }
        #expect(sum(greatest, "0").count == (Self.hasLongReals ? 4933 : 309))
    }
}
