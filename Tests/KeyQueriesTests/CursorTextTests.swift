import KeyQueries
import StateMachines
import Testing

@Suite("The texts of cursors")
struct CursorTextTests {
    // Consumers store these texts, so later releases have to read them.
    private static let changesText =
        "AQAAAAAAAADBAwQCAAAAAAAAAKEAAAAAAAAAALGsAgAAAAAAAAAAogIAAAAAAAAA"
        + "sgUBBgAAAAAAAABwAQECAwQAAAAAAAAA0QK2fDmP"
    private static let rangeText = "AgEBYQEAAAAAAAAAwQAAAAD5bUlR"
    private let range = RangeCursor(key: Samples.a, changes: Samples.emptyCursor)

    private func isCursor(_ text: String) -> Bool { ChangeCursor(text: text) != nil || RangeCursor(text: text) != nil }

    @Test func `cursors have their golden texts, and are read from them`() {
        #expect(Samples.cursor.text == Self.changesText)
        #expect(range.text == Self.rangeText)
        #expect(ChangeCursor(text: Self.changesText) == Samples.cursor && RangeCursor(text: Self.rangeText) == range)
        #expect(
            Base64.url.decode(Self.changesText)?.readableBytesView.dropLast(4).elementsEqual(
                bytes("01" + Samples.cursorBytes)) == true)
    }

    @Test func `the hashes in a cursor stay the same`() {
        #expect(ChangeCursor.tag(of: NodeID(high: 1, low: 2)) == 0x9e37_79b9_7f4a_7c17)
        #expect(ChangeCursor.Delivery(of: Samples.a, hash: 0, dueReports: 1).key == 4_133_058_697)
    }

    @Test func `a cursor of the other kind is rejected`() {
        #expect(RangeCursor(text: Self.changesText) == nil && ChangeCursor(text: Self.rangeText) == nil)
    }

    @Test(arguments: [changesText, rangeText]) func `a text that is cut, extended or altered is rejected`(text: String)
    {
        var variants =
            (0..<text.count).map { String(text.prefix($0)) } + [text + "A", text + "=", text + "\n", " " + text]
        for index in 0..<text.count {
            // The last character has unused bits, so all others are tried in its place.
            let others =
                index == text.count - 1 ? "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_" : "AB_+/é"
            variants += others.map { text.prefix(index) + String($0) + text.dropFirst(index + 1) }
        }
        #expect(variants.filter { $0 != text && isCursor($0) } == [])
    }

    @Test func `a key with any bytes survives in a text that needs no escaping`() {
        for key in [nil, ByteBuffer(), ByteBuffer(bytes: 0...255), ByteBuffer(repeating: 0xff, count: 4096)] {
            let cursor = RangeCursor(key: key, changes: nil)
            #expect(RangeCursor(text: cursor.text) == cursor)
            #expect(cursor.text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_".contains($0)) })
        }
    }
}
