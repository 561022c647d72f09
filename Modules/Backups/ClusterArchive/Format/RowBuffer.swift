import GroupSnapshots
import StateMachines

/// Rows in any order. It copies them, so that they do not keep the larger buffers alive from which they were cut.
struct RowBuffer {
    private var bytes: ByteBuffer = ByteBuffer()
    private var places: [(key: Range<Int>, value: Range<Int>?)] = []

    var footprint: Int { bytes.readableBytes + places.count * RowBlock.rowOverhead }

    mutating func append(_ row: ChangedRow) {
        let key = copy(row.key)
        let value = row.value.map { copy($0) }
        places.append((key, value))
    }

    /// Returns the last row of each key, in the order of the keys.
    func sorted() -> [ChangedRow] {
        // The sort is stable.
        let ordered = bytes.withUnsafeReadableBytes { bytes in
            places.sorted { bytes[$0.key].lexicographicallyPrecedes(bytes[$1.key]) }
        }
        let view = bytes.readableBytesView
        var rows: [ChangedRow] = []
        for place in ordered {
            let key = ByteBuffer(view[place.key])
            if rows.last?.key == key { rows.removeLast() }
            rows.append(ChangedRow(key: key, value: place.value.map { ByteBuffer(view[$0]) }))
        }
        return rows
    }

    private mutating func copy(_ field: ByteBuffer) -> Range<Int> {
        let start = bytes.writerIndex
        bytes.writeImmutableBuffer(field)
        return start..<bytes.writerIndex
    }
}
