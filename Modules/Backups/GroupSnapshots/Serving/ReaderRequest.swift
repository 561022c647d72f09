import RowGroups
import StateMachines
import TableItems

/// What a backup or an export asks of a ``SnapshotDesk``. Each request can be repeated.
package struct ReaderRequest: Equatable, Sendable {
    package enum Action: Equatable, Sendable {
        /// Asks for a snapshot of an instant after the first request with this random number.
        case take(claim: UInt64)
        /// Ends a claim, even one that still waits. Only the node that has got the claim knows it.
        case release(claim: UInt64)
        case renew(Snapshot)
        /// Reads rows that are the name of a table, and the packed `Table`.
        case readTables(Snapshot, from: ByteBuffer)
        case readItems(Snapshot, from: ByteBuffer)
    }

    package let action: Action
    /// The only table that it concerns; `nil` for all tables and databases.
    package let table: String?

    package init(_ action: Action, of table: String?) {
        self.action = action
        self.table = table
    }
}

/// The answer to a ``ReaderRequest``.
package enum ReaderAnswer: Equatable, Sendable {
    case done
    /// The snapshot is not taken yet, or the node is overloaded: repeat the request.
    case waiting
    /// Others have all the pins that this client may use. Its claim has ended.
    case crowded
    case taken(Snapshot)
    case rows(SnapshotRows)
    case failed(SnapshotFailure)
    case refused(String)
}

extension ReaderRequest: Packable {
    /// More than a request with the largest snapshot takes. It bounds the memory for decoding.
    private static let byteLimit: Int = 256 << 10

    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        guard buffer.readableBytes <= Self.byteLimit else { throw .tooLarge("request", limit: Self.byteLimit) }
        func cursor(in rest: inout ByteBuffer) throws(DecodingFailure) -> ByteBuffer {
            try rest.decodePrefixed(limit: GroupLimits.keyBytes, "cursor")
        }
        table = try String?(decoding: &buffer)
        // The audit log repeats the name.
        if let name = table?.utf8, name.count > 255 || name.contains(where: { !(33...126).contains($0) }) {
            throw .invalid("table")
        }
        switch try Int(decoding: &buffer) {
        case 0: action = try .take(claim: buffer.unpack())
        case 1: action = try .release(claim: buffer.unpack())
        case 2: action = try .renew(buffer.unpack())
        case 3: action = try .readTables(buffer.unpack(), from: cursor(in: &buffer))
        case 4: action = try .readItems(buffer.unpack(), from: cursor(in: &buffer))
        default: throw .invalid("action")
        }
    }

    package func encode(into buffer: inout ByteBuffer) {
        switch action {
        case .take(let claim): buffer.pack(table, 0, claim)
        case .release(let claim): buffer.pack(table, 1, claim)
        case .renew(let snapshot): buffer.pack(table, 2, snapshot)
        case .readTables(let snapshot, let cursor): buffer.pack(table, 3, snapshot, cursor)
        case .readItems(let snapshot, let cursor): buffer.pack(table, 4, snapshot, cursor)
        }
    }
}

extension ReaderAnswer: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch try Int(decoding: &buffer) {
        case 0: self = .done
        case 1: self = .waiting
        case 2: self = .crowded
        case 3: self = try .taken(buffer.unpack())
        case 4: self = try .rows(buffer.unpack())
        case 5: self = try .failed(buffer.unpack())
        case 6: self = try .refused(buffer.unpack())
        default: throw .invalid("answer")
        }
    }

    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .done: buffer.pack(0)
        case .waiting: buffer.pack(1)
        case .crowded: buffer.pack(2)
        case .taken(let snapshot): buffer.pack(3, snapshot)
        case .rows(let rows): buffer.pack(4, rows)
        case .failed(let failure): buffer.pack(5, failure)
        case .refused(let reason): buffer.pack(6, reason)
        }
    }
}
