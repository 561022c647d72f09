import StateMachines

/// The checksum of records and batches: the first 64 bits of a seeded Murmur3 hash.
///
/// Detects accidental damage, not tampering. Each file has a seed of its own, so that a stale block from another file
/// does not pass as valid.
public enum Checksum {
    /// Returns the checksum of some bytes. O(n), without allocation.
    @inlinable
    public static func of(_ bytes: UnsafeRawBufferPointer, seed: UInt64) -> UInt64 {
        Murmur3.hash128(bytes, seed: seed).0
    }

    /// Returns the checksum of a span of bytes.
    @inlinable
    public static func of(_ bytes: RawSpan, seed: UInt64) -> UInt64 {
        Murmur3.hash128(bytes, seed: seed).0
    }

    /// Returns the checksum of a buffer's readable bytes.
    @inlinable
    public static func of(_ bytes: ByteBuffer, seed: UInt64) -> UInt64 {
        Murmur3.hash128(bytes, seed: seed).0
    }
}
