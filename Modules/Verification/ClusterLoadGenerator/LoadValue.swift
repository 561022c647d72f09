import Hashing
import StateMachines

/// The value of a load's puts. It begins with a stamp that tells its key and its write, and the rest is noise.
///
///     key 4 · run 4 · write 4 · checksum of these and of the noise 4 · noise
package struct LoadValue {
    package struct Stamp: Equatable, Sendable {
        /// The number of the key.
        package let key: UInt32
        /// A random number, which tells the values of other runs apart.
        package let run: UInt32
        /// The number of the write among those of its key and run.
        package let write: UInt32

        /// A shorter value has no stamp.
        package static let byteCount: Int = 16

        package init(key: UInt32, run: UInt32, write: UInt32) {
            (self.key, self.run, self.write) = (key, run, write)
        }

        fileprivate func checksum(withNoise hash: UInt64) -> UInt32 {
            let mixed: UInt64 = Murmur3.finish(hash ^ (UInt64(key) << 32 | UInt64(run)))
            return UInt32(truncatingIfNeeded: Murmur3.finish(mixed ^ UInt64(write)))
        }
    }

    package private(set) var bytes: ByteBuffer
    private let noiseHash: UInt64

    package init(byteCount: Int, using generator: inout SeededGenerator) {
        bytes = ByteBuffer()
        bytes.reserveCapacity(byteCount + 8)
        while bytes.readableBytes < byteCount { bytes.writeInteger(generator.next()) }
        bytes.moveWriterIndex(to: byteCount)
        let noise: ByteBuffer? = bytes.getSlice(at: Stamp.byteCount, length: byteCount - Stamp.byteCount)
        noiseHash = Murmur3.hash128(noise ?? ByteBuffer()).0
    }

    /// Reads the first bytes of a value as a stamp, and checks its sum. Returns `nil` if the value is too short.
    static func stamp(of value: ByteBuffer) -> (Stamp, isIntact: Bool)? {
        var rest: ByteBuffer = value
        guard let (key, run, write, sum) = rest.readMultipleIntegers(as: (UInt32, UInt32, UInt32, UInt32).self)
        else { return nil }
        let stamp: Stamp = Stamp(key: key, run: run, write: write)
        return (stamp, sum == stamp.checksum(withNoise: Murmur3.hash128(rest).0))
    }

    /// Changes the stamp, without an allocation if nothing else refers to the ``bytes``.
    package mutating func stamp(_ stamp: Stamp) {
        guard bytes.readableBytes >= Stamp.byteCount else { return }
        bytes.setInteger(stamp.key, at: 0)
        bytes.setInteger(stamp.run, at: 4)
        bytes.setInteger(stamp.write, at: 8)
        bytes.setInteger(stamp.checksum(withNoise: noiseHash), at: 12)
    }
}
