import Hashing
public import StateMachines

extension Object {
    /// Returns a 64-bit hash of this state of a key, for the comparison of copies: the first word of Murmur3 over the
    /// length-prefixed key and the clock (the context and the dots of the siblings, as in the encoding). With a
    /// register, it is the clock of the plain part, followed by the promise and the position of the vote.
    ///
    /// Equal copies of a key have the same hash, and different ones do with a probability of 2⁻⁶⁴. Values are not
    /// hashed, because a dot identifies one write. Expiry does not change the hash.
    ///
    /// - Parameters:
    ///   - key: The key.
    ///   - scratch: Working memory, so that a store that hashes every write allocates only once. Its content is lost.
    /// - Complexity: O(key bytes + entries + siblings).
    public func hash(key: ByteBuffer, using scratch: inout ByteBuffer) -> UInt64 {
        scratch.clear()
        if let register {
            register.plain.writeClock(after: key, into: &scratch)
            scratch.writeFields(byteLimit: Register.ballotsByteLimit) { register.encodeBallots(into: &$0) }
        } else {
            writeClock(after: key, into: &scratch)
        }
        return scratch.withUnsafeReadableBytes { Murmur3.hash128($0).0 }
    }

    private func writeClock(after key: ByteBuffer, into buffer: inout ByteBuffer) {
        buffer.writeFields(byteLimit: ByteBuffer.prefixedByteLimit(key.readableBytes) + clockByteLimit) { writer in
            writer.writePrefixed(key)
            encodeClock(into: &writer)
        }
    }

    /// Returns the same as ``hash(key:using:)``, with working memory of its own.
    public func hash(key: ByteBuffer) -> UInt64 {
        var scratch = ByteBuffer()
        return hash(key: key, using: &scratch)
    }
}
