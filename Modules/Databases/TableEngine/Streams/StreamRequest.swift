import StateMachines
import TableItems

/// What a client asks of the streams. A stream that the catalogue does not have is refused as `notFound`.
package enum StreamRequest: Sendable {
    package enum Start: Equatable, Sendable {
        /// The oldest record at the time of the first read.
        case oldest
        /// After every write that was acknowledged before the request.
        case latest
        case after(position: UInt64)
        /// The first record with at least this time, in milliseconds since 1970.
        case time(UInt64)
    }

    /// Answered by `streams`, in the order of their tables and labels.
    case list(table: String?)
    /// Answered by `description`.
    case describe(StreamName)
    /// Answered by `iterator`, `trimmed` or `beyondEnd`.
    case seek(StreamName, Start)
    /// Answered by `page`, `trimmed` or `expired`.
    case read(StreamName, StreamIterator, limit: Int)
    /// Answered by `sizes`, in the order of `list`.
    case measure(table: String?)
    /// Drops the records that all streams of a table have now. Answered by `streams`.
    case purge(table: String)
    /// Answered by `checkpoints`, in the order of their names.
    case listCheckpoints(table: String)
    /// Replaces a checkpoint if it is `old`. Answered by `checkpoint`, with what is stored afterwards, or `claimed`.
    case swapCheckpoint(
        table: String, name: String, old: ByteBuffer?, new: ByteBuffer?, by: TriggerCaller = TriggerCaller())
}

package enum StreamAnswer: Equatable, Sendable {
    case streams([TableStream])
    case description(TableStream, LogExtent)
    case iterator(StreamIterator)
    case page(TableStream, StreamPage)
    /// A record after the position is gone.
    case trimmed
    /// The stream has not reached the position.
    case beyondEnd
    case expired
    case sizes([StreamSize])
    case checkpoints([StreamCheckpoint])
    case checkpoint(ByteBuffer?)
    /// Another token has created the checkpoint.
    case claimed(by: String)
}

/// The place of a reader. It is valid at any node.
package struct StreamIterator: Equatable, Sendable {
    /// The position after which it reads; `nil` for the oldest record.
    package let position: UInt64?
    /// When it was issued, or 0 if that is not known.
    package let time: UInt64
}

package struct StreamRecord: Equatable, Sendable {
    /// The size of all notes up to and including this one. So positions rise, by more than 1.
    package let position: UInt64
    /// Milliseconds since 1970. It never goes back.
    package let time: UInt64
    package let note: ChangeNote
}

package struct StreamPage: Equatable, Sendable {
    package let records: [StreamRecord]
    /// `nil` at the end of a closed stream.
    package let next: StreamIterator?
    /// The number of records that follow.
    package let remainder: Int
}

/// A part is `nil` if one of its groups has not answered.
package struct StreamSize: Equatable, Sendable {
    package let stream: TableStream
    package let log: LogExtent?
    /// The bytes in the outboxes. Notes stay there for some seconds after they were moved.
    package let outboxBytes: UInt64?
}

extension StreamIterator: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(position: buffer.unpack(), time: buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(position, time) }
}

extension StreamRecord: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(position: buffer.unpack(), time: buffer.unpack(), note: buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(position, time, note) }
}

extension StreamPage: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(records: buffer.unpack(), next: buffer.unpack(), remainder: buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(records, next, remainder) }
}
