import Hashing
import StateMachines
import Testing

@testable import Causality

@Suite struct ContextTokenTests {
    static let key = ByteBuffer(string: "cart:42")
    static let context = CausalContext([dot("a", 1), dot("a", 2), dot("b", 7)])

    @Test func `a token has the specified bytes, and is read back from its text`() throws {
        let token = ContextToken(Self.context, key: Self.key)
        var bytes = ByteBuffer()
        token.encode(into: &bytes)
        var expected = ByteBuffer(bytes: [1])
        expected.writeInteger(UInt32(truncatingIfNeeded: Murmur3.hash128(Self.key).1))
        expected.writeBytes([2] + EncodingTests.nodeA + [1, 2, 0] + EncodingTests.nodeB + [1, 0, 1, 5])
        #expect(bytes == expected)
        #expect(try ContextToken(text: token.text, key: Self.key) == token)
        #expect(try ContextToken(decoding: &bytes, key: Self.key).context == Self.context)
    }

    @Test func `a context of another key is rejected`() {
        let token = ContextToken(Self.context, key: Self.key)
        #expect(throws: ContextToken.Failure.foreign) {
            try ContextToken(text: token.text, key: ByteBuffer(string: "cart:43"))
        }
    }

    @Test func `texts that are not tokens are malformed`() {
        let text = ContextToken(Self.context, key: Self.key).text
        var longer = ByteBuffer()
        ContextToken(Self.context, key: Self.key).encode(into: &longer)
        longer.writeInteger(UInt8(0))
        let texts = [
            "", "none", "AA", text + "=", text + "A", String(text.dropLast()), " " + text, Base64.url.encode(longer),
        ]
        for text in texts {
            do throws(ContextToken.Failure) {
                _ = try ContextToken(text: text, key: Self.key)
                Issue.record("accepted \(text)")
            } catch {
                #expect(error != .foreign)
            }
        }
        #expect(throws: ContextToken.Failure.malformed(.tooLarge("actors", limit: 1))) {
            try ContextToken(text: text, key: Self.key, limits: CausalityLimits(actors: 1))
        }
    }
}
