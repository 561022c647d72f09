import Hashing
import Testing

@Suite("The example of Hashing")
struct HashingExample {
    @Test("The top bits of a token are its partition")
    func partition() {
        // example: hashing
        let token = Token(key: ByteBuffer(string: "cart"))
        let partition = token.value >> (64 - 10)  // one of 1024
        // end
        #expect(partition == 166)
    }
}
