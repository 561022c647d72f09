import StateMachines
import TableItems

/// A structure that is packed with its length, so that a later release can append fields which this one skips.
package protocol ArchiveRecord: Packable, Equatable, Sendable {
    init(fields: inout ByteBuffer) throws(DecodingFailure)
    func encode(fields: inout ByteBuffer)
}

extension ArchiveRecord {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        var fields: ByteBuffer = try buffer.unpack()
        try self.init(fields: &fields)
    }

    package func encode(into buffer: inout ByteBuffer) {
        var fields = ByteBuffer(capacity: 64)
        encode(fields: &fields)
        buffer.writePrefixed(fields)
    }
}
