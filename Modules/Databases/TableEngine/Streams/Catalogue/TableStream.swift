import StateMachines
import TableItems

/// What the ARN of a stream names.
package struct StreamName: Hashable, Sendable {
    package let table: String
    /// As in `StreamSchema`.
    package let label: UInt64

    package init(table: String, label: UInt64) {
        self.table = table
        self.label = label
    }

    /// Returns the catalogue's keys for the streams of one table, or of all.
    static func keys(of table: String?) -> KeyRange {
        KeyRange(prefix: RowKeys.key(.stream, rest: ByteBuffer(string: table.map { $0 + "\0" } ?? "")))
    }

    var key: ByteBuffer {
        var key = Self.keys(of: table).start
        key.writeInteger(label)
        return key
    }
}

/// A stream's entry in the catalogue. It outlasts its table.
package struct TableStream: Equatable, Sendable {
    /// The numbers are stored.
    package enum Phase: Int, Sendable, Packable {
        case enabling, enabled, disabling, disabled
    }

    package let name: StreamName
    package let id: UInt64
    package let view: StreamSchema.View
    package let key: KeySchema
    let sharding: Sharding
    package internal(set) var phase: Phase
    /// The version from which writers leave no notes, once it is disabling.
    var endVersion: Int = 0
    /// When it was disabled.
    var endTime: UInt64 = 0

    var isOpen: Bool { phase == .enabling || phase == .enabled }
    var home: TableGroup { .home(ofStream: id) }
}

extension StreamName: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(table: buffer.unpack(), label: buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(table, label) }
}

extension TableStream: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(
            name: buffer.unpack(), id: buffer.unpack(), view: buffer.unpack(), key: buffer.unpack(),
            sharding: buffer.unpack(), phase: buffer.unpack(), endVersion: buffer.unpack(), endTime: buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) {
        buffer.pack(name, id, view, key, sharding, phase, endVersion, endTime)
    }
}
