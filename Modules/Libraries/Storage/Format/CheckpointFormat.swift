import Hashing
import StateMachines

/// The format of the file that keeps the index across a restart: a header, and blocks of entries sorted by token.
enum CheckpointFormat {
    static let magic: UInt64 = 0x746f_7969_6e64_6578  // "toyindex"
    /// Version 1 did not have the states of values.
    static let version: UInt32 = 2
    /// It ends with a block for the drops that are not in the index.
    static let versionWithUnindexedDrops: UInt32 = 3
    static let dropsBlock: UInt8 = 0xfe
    static let spanByteCount: Int = 20
    static let headerByteCount = 32
    static let blockHeaderByteCount = 16
    static let entryByteCount = 8 + Slot.encodedByteCount
    /// The value in place of a space that marks the block of expiry times. The next constant is the size of its
    /// entries.
    static let endsBlock: UInt8 = 0xff
    static let endByteCount = 16
    /// The maximum number of entries in a block: 64 KiB.
    static let blockEntryLimit = 1820

    static func header(number: UInt32, count: Int, version: UInt32 = version) -> ByteBuffer {
        var bytes = ByteBuffer()
        bytes.writeMultipleIntegers(magic, version, number, UInt64(count))
        bytes.writeInteger(Checksum.of(bytes, seed: 0))
        return bytes
    }

    /// Returns the approximate size of a checkpoint with this number of entries.
    static func byteCount(entries: Int) -> Int {
        headerByteCount + entries * entryByteCount + (entries / blockEntryLimit + 3) * blockHeaderByteCount
    }

    /// Returns the version and the number of entries in a header, or `nil` if it is not a valid header of this
    /// checkpoint.
    static func contents(of header: ByteBuffer, number: UInt32) -> (version: UInt32, count: Int)? {
        var bytes = header
        guard
            let checked = bytes.getSlice(at: bytes.readerIndex, length: headerByteCount - 8),
            let fields = bytes.readMultipleIntegers(as: (UInt64, UInt32, UInt32, UInt64, UInt64).self),
            fields.0 == magic, (1...versionWithUnindexedDrops).contains(fields.1), fields.2 == number,
            fields.4 == Checksum.of(checked, seed: 0), let count = Int(exactly: fields.3)
        else { return nil }
        return (fields.1, count)
    }

    /// Returns the check of a block, which depends on its position.
    static func check(_ entries: ByteBuffer, space: UInt8, number: UInt32, block: Int) -> UInt64 {
        Checksum.of(entries, seed: UInt64(number) << 32 ^ UInt64(block) << 2 ^ UInt64(space))
    }
}
