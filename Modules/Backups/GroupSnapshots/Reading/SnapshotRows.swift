import StateMachines
import TableItems

/// A row of a table or a database, or its removal.
package struct ChangedRow: Equatable, Sendable {
    package let key: ByteBuffer
    /// `nil` if the row was removed.
    package let value: ByteBuffer?

    package init(key: ByteBuffer, value: ByteBuffer?) {
        self.key = key
        self.value = value
    }
}

/// Some rows, in the order of their keys. There can be none before the end.
package struct SnapshotRows: Equatable, Sendable {
    package let rows: [ChangedRow]
    /// The key from which a further read goes on, also in a later snapshot; `nil` at the end.
    package let next: ByteBuffer?
}

extension ChangedRow: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(key: buffer.unpack(), value: buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) {
        key.encode(into: &buffer)
        value.encode(into: &buffer)
    }
}

extension SnapshotRows: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(rows: buffer.unpack(), next: buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(rows, next) }
}
