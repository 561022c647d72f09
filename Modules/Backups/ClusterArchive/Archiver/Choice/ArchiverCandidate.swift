import StateMachines
import TableItems

/// The row of the logbook by which a running node offers to archive.
package struct ArchiverCandidate: ArchiveRecord {
    package let node: NodeID
    let bootID: UInt64
    /// Its position in the queue. The lowest is the first.
    let turn: UInt64
    /// Its setting `--archive`.
    let place: String
    /// Its other settings; `nil` in a row that release 0.6 has stored.
    package var times: Times?

    /// `--archive-every` and `--archive-keep`, in milliseconds.
    package struct Times: Equatable, Sendable {
        package let interval: Int
        package let retention: Int
    }

    var key: ByteBuffer {
        var bytes = LogbookTag.candidate.key(of: node.high)
        bytes.writeInteger(node.low)
        return bytes
    }
}

extension ArchiverCandidate {
    package init(fields: inout ByteBuffer) throws(DecodingFailure) {
        node = try NodeID(high: fields.unpack(), low: fields.unpack())
        bootID = try fields.unpack()
        turn = try fields.unpack()
        place = try fields.unpack()
        if fields.readableBytes > 0 { times = try Times(interval: fields.unpack(), retention: fields.unpack()) }
    }

    package func encode(fields: inout ByteBuffer) {
        fields.pack(node.high, node.low, bootID, turn, place)
        if let times { fields.pack(times.interval, times.retention) }
    }
}
