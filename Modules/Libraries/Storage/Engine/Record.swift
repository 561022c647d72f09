import StateMachines

/// A record that was read and matches its checksums.
public struct Record: Hashable, Sendable {
    /// The token that the writer gave for the key.
    public let token: UInt64
    /// The whole key.
    public let key: ByteBuffer
    /// The value. It is a slice of the buffer that was read: copy it if you keep it for long, or the whole buffer stays
    /// in memory.
    public let value: ByteBuffer
    /// The hash that the writer gave, so that records can be compared without reading them.
    public let hash: UInt64
    /// The sequence number of the write: unique, increasing, and kept by compaction.
    public let sequence: UInt64

    /// Creates a record from its parts.
    public init(token: UInt64, key: ByteBuffer, value: ByteBuffer, hash: UInt64, sequence: UInt64) {
        self.token = token
        self.key = key
        self.value = value
        self.hash = hash
        self.sequence = sequence
    }
}

/// The result of a read that may not touch the disk.
public enum CachedRead: Hashable, Sendable {
    /// The record was in memory.
    case found(Record)
    /// The index has no such record.
    case absent
    /// The disk has to be read. Call ``StorageEngine/get(_:token:key:)`` on a thread that may block.
    case wouldBlock
}

/// What the index knows of a record.
///
/// `(token, sequence)` identifies the record for as long as it is the newest of its key, even if compaction moves it.
public struct IndexEntry: Hashable, Sendable {
    /// The token of the key.
    public let token: UInt64
    /// The hash that the writer gave, for comparisons.
    public let hash: UInt64
    /// The sequence number of the write.
    public let sequence: UInt64
    /// The size of the record in the log.
    public let byteCount: Int
    /// Whether the record is ``ValueState/deleted``.
    public let isDeleted: Bool
    /// Whether the record has a time to live that is likely to be over. Only the record itself has the time.
    public let mayHaveEnded: Bool
    /// Whether the record is the head or a page of a group.
    package var isClosed: Bool = false
    /// Whether the record is ``ValueState/ending(_:)``.
    package var ends: Bool = false

    /// Creates an entry from its parts.
    public init(
        token: UInt64, hash: UInt64, sequence: UInt64, byteCount: Int, isDeleted: Bool = false,
        mayHaveEnded: Bool = false
    ) {
        self.token = token
        self.hash = hash
        self.sequence = sequence
        self.byteCount = byteCount
        self.isDeleted = isDeleted
        self.mayHaveEnded = mayHaveEnded
    }

    /// The cursor with which a scan continues after this entry.
    public var cursor: ScanCursor { ScanCursor(token: token, sequence: sequence) }
}

/// A position between two entries of a scan. It stays valid across writes, compaction and restarts.
public struct ScanCursor: Hashable, Sendable {
    /// The token of the last entry seen.
    public let token: UInt64
    /// The sequence number of the last entry seen. The entries of a token are in the order of these numbers.
    public let sequence: UInt64

    /// Creates the cursor after the entry with this token and sequence number.
    public init(token: UInt64, sequence: UInt64) {
        self.token = token
        self.sequence = sequence
    }
}
