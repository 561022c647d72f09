import StateMachines
import TableItems

/// The notes that a step has added. They return with its output, so that a mover rarely has to read an outbox.
struct Handover {
    struct Run {
        let stream: UInt64
        let start: UInt64
        var end: UInt64
        /// The first notes between the two offsets.
        var notes: [ByteBuffer] = []
    }

    private(set) var runs: [Run] = []
    private var byteCount: Int = 0

    mutating func add(_ note: ByteBuffer, at offset: UInt64, of stream: UInt64, within limit: Int) {
        if runs.last?.stream != stream { runs.append(Run(stream: stream, start: offset, end: offset)) }
        runs[runs.count - 1].end &+= UInt64(note.readableBytes)
        byteCount += note.readableBytes
        if byteCount <= limit { runs[runs.count - 1].notes.append(note) }
    }
}

extension Handover.Run: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(stream: buffer.unpack(), start: buffer.unpack(), end: buffer.unpack(), notes: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(stream, start, end, notes) }
}
