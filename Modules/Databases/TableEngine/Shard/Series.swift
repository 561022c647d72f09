import PlantedBugs
import RowGroups
import StateMachines
import TableItems

/// Independent writes of one item, which take effect in their order, at one instant.
struct Series {
    /// The results of the first writes, at least of one. A write that may be a repetition is left out, and has `nil`.
    typealias Report = [ActionResult?]

    let schema: TableSchema
    let row: ByteBuffer
    /// The name of each write. None has a token.
    var names: [RequestName?] = []
    /// The `ItemChange` of each. They stay packed, because a waiting step is decoded whenever its item changes hands.
    var changes: [ByteBuffer] = []

    /// Returns the report, the item before and after the writes, and the notes for its stream.
    func apply(in context: StepContext) throws(GroupFailure) -> (
        report: Report, old: Item?, new: Item?, notes: [ByteBuffer]
    ) {
        let stored: StoredItem? = try context.value(for: row)
        var old: Item? = if let stored { try Item(stored: stored.bytes) } else { nil }
        var item = old
        var report: Report = []
        var digests: Set<ByteBuffer> = []
        var notes: [ByteBuffer] = []
        var byteCount = 0
        for (name, bytes) in zip(names, changes) where byteCount < context.limits.seriesBytes {
            if let name {
                let isFirst = digests.insert(name.digest).inserted || PlantedBug.seriesTakesBothTries.isPlanted
                guard isFirst, try !context.receipts.contains(name) else {
                    report.append(nil)
                    continue
                }
            }
            let change = try ItemChange(stored: bytes)
            if PlantedBug.seriesSkipsEntries.isPlanted { old = item }
            do {
                let applied = try change.apply(to: item, in: schema)
                if let note = ChangeNote(from: item, to: applied.item, in: schema)?.packed {
                    notes.append(note)
                    byteCount += note.readableBytes
                }
                item = applied.item
                report.append(.done(report: applied.report))
                byteCount += applied.report.readableBytes
            } catch {
                report.append(.rejected(error))
                byteCount += error.packedItem?.readableBytes ?? 0
            }
        }
        return (report, old, item, notes)
    }
}

extension Series: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(schema: buffer.unpack(), row: buffer.unpack(), names: buffer.unpack(), changes: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(schema, row, names, changes) }
}
