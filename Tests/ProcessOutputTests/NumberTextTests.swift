import ProcessOutput
import Testing

@Suite struct NumberTextTests {
    @Test func `thousands are separated`() {
        let texts = [0, 999, 1000, -123, -1000, 1_234_567].map { NumberText.grouped($0) }
        #expect(texts == ["0", "999", "1,000", "-123", "-1,000", "1,234,567"])
        #expect(NumberText.grouped(UInt64.max, by: " ") == "18 446 744 073 709 551 615")
    }

    @Test func `a number is rounded, has all of its places, and is never minus zero`() {
        #expect(NumberText.fixed(1234.567, digits: 1) == "1234.6")
        #expect(NumberText.fixed(999.9, digits: 0, groupedBy: ",") == "1,000")
        #expect(NumberText.fixed(-0.05, digits: 3) == "-0.050")
        #expect(NumberText.fixed(-0.001, digits: 1) == "0.0")
    }

    @Test(arguments: [Double.nan, .infinity, -1e15, 1e14])
    func `a number without digits, or with too many, has no text`(value: Double) {
        #expect(NumberText.fixed(value, digits: 6) == nil)
    }
}
