import StateMachines
import TableItems

/// The final bytes of a label, a manifest or a note. Sealing gives other bytes each time, so keep these to repeat a
/// put.
package struct ArchiveFile: Equatable, Sendable {
    package let name: String
    package let bytes: ByteBuffer

    package init(name: String, bytes: ByteBuffer) {
        self.name = name
        self.bytes = bytes
    }

    /// The checksum with which the file ends.
    package var checksum: UInt64 { bytes.getInteger(at: bytes.writerIndex - 8) ?? 0 }
}

extension ArchiveFile: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(name: buffer.unpack(), bytes: buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(name, bytes) }
}
