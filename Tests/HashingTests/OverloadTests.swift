import Hashing
import StateMachines
import Testing

@Suite struct OverloadTests {
    @Test(arguments: ["", "hello", String(repeating: "größer", count: 20)])
    func `a string, its bytes and their buffer have one hash`(text: String) {
        let (buffer, bytes) = (ByteBuffer(string: text), Array(text.utf8))
        #expect(Murmur3.hash128(text, seed: 7) == Murmur3.hash128(buffer, seed: 7))
        #expect(Murmur3.hash128(bytes.lazy.map { $0 }, seed: 7) == Murmur3.hash128(buffer, seed: 7))
        #expect(MD5.hash(text) == MD5.hash(buffer) && MD5.hash(bytes) == MD5.hash(buffer))
        #expect(
            [Token(key: text, hash: .md5), Token(key: bytes, hash: .md5)].allSatisfy {
                $0.value == MD5.hash(buffer).high
            })
    }

    @Test func `an argument without a type is still a buffer`() {
        #expect(Token(key: .init()) == Token(key: ""))
    }
}
