import Testing

@testable import Teardown

@Suite struct MarkupTests {
    @Test func `a text cannot add tags, attributes or entities`() {
        let text = "<script>alert(\"1\" & '2')</script>"
        let markup: Markup = "<p title=\"\(text)\">\(text)</p>"
        let escaped = "&lt;script&gt;alert(&quot;1&quot; &amp; &#39;2&#39;)&lt;/script&gt;"
        #expect(markup.text == "<p title=\"\(escaped)\">\(escaped)</p>")
    }

    @Test func `markup in markup stays as it is`() {
        let parts: [Markup] = ["<b>\("1 < 2")</b>", "<i>x</i>"]
        let markup: Markup = "<p>\(parts)\(parts[1]) \(3) \(0.25)</p>"
        #expect(markup.text == "<p><b>1 &lt; 2</b><i>x</i><i>x</i> 3 0.3</p>")
    }

    @Test func `characters that HTML does not allow or that turn the text around are replaced`() {
        #expect(Markup.escaped("a\0b\u{1b}[31m\u{202e}c\r\nd\té") == "a�b�[31m�c�\nd\té")
    }

    @Test func `quantities have few digits and a unit`() {
        #expect(Quantity.decimal(20.0) == "20")
        #expect(Quantity.decimal(-0.04) == "0")
        #expect(Quantity.decimal(-12.06, places: 2) == "-12.06")
        #expect(Quantity.decimal(.nan) == "?")
        #expect(Quantity.latency(999) == "999 ns")
        #expect(Quantity.latency(1_254_000) == "1.25 ms")
        #expect(Quantity.latency(12_540_000_000) == "12.5 s")
        #expect(Quantity.bytes(3 * 0x1p20) == "3 MiB")
        #expect(Quantity.seconds(1_250_000_000) == "1.25 s")
        #expect(Quantity.share(9999, of: 10_000) == ">99.9 %")
        #expect(Quantity.share(10_000, of: 10_000) == "100 %")
        #expect(Quantity.share(0, of: 0) == "–")
    }
}
