import StateMachines
import TableItems
import Testing

/// A number as a digit for each power of ten from -140 on. The digits of a negative one are negative.
private struct Digits {
    var digits = [Int](repeating: 0, count: 280)

    init(_ random: inout SeededGenerator, near place: Int) {
        let first = min(265, max(10, place + Int(random.below(5)) - 2 - (random.chance(1, in: 4) ? 37 : 0)))
        let count = min(first + 1, [1, 2, 3, 19, 37, 38][Int(random.below(6))])
        let (sign, hasNines) = (random.chance(1, in: 2) ? 1 : -1, random.chance(1, in: 3))
        for place in first - count + 1...first { digits[place] = sign * (hasNines ? 9 : Int(random.below(10))) }
        if digits[first] == 0 { digits[first] = sign }
    }

    init(_ left: Digits, plus right: Digits, times factor: Int = 1) {
        digits = zip(left.digits, right.digits).map { $0 + $1 * factor }
        let sign = sign
        var carry = 0
        for place in digits.indices {
            let sum = digits[place] * sign + carry + 10
            (digits[place], carry) = (sum % 10 * sign, sum / 10 - 1)
        }
    }

    var sign: Int { digits.last { $0 != 0 }?.signum() ?? 0 }

    /// Its text, if DynamoDB has such a number.
    var text: String? {
        guard let low = digits.firstIndex(where: { $0 != 0 }), let high = digits.lastIndex(where: { $0 != 0 }) else {
            return "0"
        }
        guard high - low < 38, 10...265 ~= high else { return nil }
        let parts = (min(low, 140)...max(high, 140)).reversed().map { ($0 == 139 ? "." : "") + "\(abs(digits[$0]))" }
        return (sign < 0 ? "-" : "") + parts.joined()
    }
}

@Suite struct NumberTests {
    @Test func sumsOrderTextsAndKeysAgreeWithSchoolArithmetic() throws {
        for seed: UInt64 in 0..<1500 {
            var random = SeededGenerator(seed: seed)
            let place = [10, 140, 160, 265][Int(random.below(4))]
            let (left, right) = (Digits(&random, near: place), Digits(&random, near: place))
            let (a, b) = try (Number(text: bytes(#require(left.text))), Number(text: bytes(#require(right.text))))
            let difference = Digits(left, plus: right, times: -1)
            try #require(a.description == left.text, "seed \(seed)")
            try #require((try? a.adding(b))?.description == Digits(left, plus: right).text, "seed \(seed)")
            try #require((try? a.adding(b.negated))?.description == difference.text, "seed \(seed)")
            try #require((a < b) == (difference.sign < 0), "seed \(seed)")
            try #require(a.keyBytes.precedes(b.keyBytes) == (difference.sign < 0), "seed \(seed)")
            try #require(try Value(packed: Value.number(a).packed) == .number(a), "seed \(seed)")
        }
    }

    @Test(arguments: [
        ("-0.00", "0", 1), ("0e999999999999999999999", "0", 1), ("+007.50", "7.5", 3), (".5", "0.5", 2),
        ("5.", "5", 2), ("12E+2", "1200", 2), ("120", "120", 3), ("-12e-4", "-0.0012", 3),
    ])
    func aNumberHasOneSpellingAndASize(given: String, normal: String, size: Int) throws {
        let number = try Number(text: bytes(given))
        #expect(number.description == normal && Value.number(number).byteCount == size)
        #expect(try number == Number(text: bytes(normal)))
    }

    @Test func whatIsNotANumberOfDynamoDBIsRefused() {
        let cases = [
            "numeric": ["", "-", ".", "e1", "1e", "1e+", "1e1.5", " 1", "1 ", "+-1", "NaN", "0x1", "1.2.3"],
            "overflow": ["1e126", "-10e125", "1e99999999999999999999999"], "underflow": ["0.9e-130"],
            "38 significant": ["1" + String(repeating: "0", count: 37) + "1"],
        ]
        for (cause, texts) in cases {
            for text in texts { #expect(failure { try Number(text: bytes(text)) }.contains(cause), "\(text)") }
        }
    }

    @Test func aTimeOfExpiryIsRoundedUp() throws {
        let cases: [String: UInt64?] = [
            "0": 0, "1e-100": 1, "17.01": 18, "17e2": 1700, "1099511627776": 1 << 40, "1099511627776.5": nil,
            "-1": nil, "9e19": nil,
        ]
        for (given, seconds) in cases {
            #expect(try item(["t": .number(Number(text: bytes(given)))]).seconds(in: "t") == seconds, "\(given)")
        }
        #expect(item(["t": text("1")]).seconds(in: "t") == nil)
    }
}
