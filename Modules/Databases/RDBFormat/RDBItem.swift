import StateMachines

/// The type of a value. The raw value is the reply to `TYPE`, except for that of a module.
package enum RDBKind: String, Sendable {
    case string, list, set, hash, stream, array, module
    case sortedSet = "zset"
}

/// The ID of a stream's entry.
package struct RDBStreamID: Equatable, Sendable, CustomStringConvertible {
    package let time: UInt64
    package let number: UInt64

    package init(_ time: UInt64, _ number: UInt64) {
        (self.time, self.number) = (time, number)
    }

    package var description: String { "\(time)-\(number)" }
}

/// A piece of a value, whatever its encoding is. Times are in milliseconds since 1970.
package enum RDBItem: Equatable, Sendable {
    /// A whole string, or an element of a list or a set.
    case element(ByteBuffer)
    case field(ByteBuffer, value: ByteBuffer)
    case scored(ByteBuffer, score: Double)
    /// An entry of a stream, with names and values in turn.
    case entry(RDBStreamID, fields: [ByteBuffer])
    /// What follows the entries.
    case state(last: RDBStreamID, added: Int, lastDeleted: RDBStreamID)
    /// A consumer group, with the number of entries that it has read, or -1.
    case group(ByteBuffer, last: RDBStreamID, read: Int)
    /// A pending entry. A later `owner` names its consumer.
    case delivery(RDBStreamID, group: ByteBuffer, time: Int, count: Int)
    case consumer(ByteBuffer, group: ByteBuffer, seen: Int)
    case owner(RDBStreamID, group: ByteBuffer, consumer: ByteBuffer)
}

/// Why the input cannot be read any further.
package struct RDBFailure: Error, Equatable, CustomStringConvertible {
    package enum Kind: Sendable {
        case cut, damaged
        /// A type that a later server may have introduced. Its length is unknown, so it cannot be skipped.
        case unknown
        /// The server has saved keys that another one was still sending to it.
        case unfinished
    }

    package let kind: Kind
    /// The number of bytes that had been read.
    package let offset: Int
    package let reason: String

    package var description: String { "at offset \(offset), \(reason)" }
}
