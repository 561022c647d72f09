import Hashing
import StateMachines

extension Object {
    /// Returns a 64-bit hash of this state of a key, for the comparison of copies: the first word of Murmur3 over the
    /// length-prefixed key and the clock (the context and the dots of the siblings, as in the encoding). With a
    /// register, it is the clock of the plain part, followed by the promise and the position of the vote.
    ///
    /// Equal copies of a key have the same hash, and different ones do with a probability of 2⁻⁶⁴. Values are not
    /// hashed, because a dot identifies one write. Expiry does not change the hash.
    ///
    /// - Complexity: O(key bytes + entries + siblings).
    public func hash(key: ByteBuffer) -> UInt64 {
        guard let register else { return hash(key: key, byteLimit: clockByteLimit) { encodeClock(into: &$0) } }
        return hash(key: key, byteLimit: register.plain.clockByteLimit + Register.ballotsByteLimit) { writer in
            register.plain.encodeClock(into: &writer)
            register.encodeBallots(into: &writer)
        }
    }

    /// Returns the hash of the state that most writes replace, in which the actor's previous write is its last one, and
    /// the only sibling. This object covers a copy with that hash. Returns `nil` unless it has that form itself.
    package func hashBeforeLastWrite(key: ByteBuffer) -> UInt64? {
        guard !hasRegister, siblings.count == 1, context.cloud.isEmpty else { return nil }
        let dot: Dot = siblings[0].dot
        guard dot.counter > 1, dot.counter == context.vector[dot.actor] else { return nil }
        return hash(key: key, byteLimit: clockByteLimit) { encodeClock(into: &$0, stepsBack: 1) }
    }

    private func hash(key: ByteBuffer, byteLimit: Int, _ writeState: (inout FieldWriter) -> Void) -> UInt64 {
        let byteCount: Int = ByteBuffer.prefixedByteLimit(key.readableBytes) + byteLimit
        return withUnsafeTemporaryAllocation(byteCount: byteCount, alignment: 8) { bytes in
            var writer = FieldWriter(over: bytes)
            writer.writePrefixed(key)
            writeState(&writer)
            return writer.withBytes(from: 0) { Murmur3.hash128($0).0 }
        }
    }
}
