import GroupSnapshots
import StateMachines
import TableItems

/// What the next archiver needs besides the newest manifest.
package struct ArchiveCheckpoint: ArchiveRecord {
    package let label: ArchiveFile
    var place: String = ""
    var term: UInt64 = 0
    /// The random ID of the archiver that has begun the term.
    var holder: UInt64 = 0
    var note: ArchiveFile?
    var origin: ChangeOrigin = ChangeOrigin()
    /// The last time at which the cluster was seen to have the state of the newest point.
    var heldUntil: UInt64 = 0
    /// The time of the window's oldest point, once any is retired.
    var oldestTime: UInt64 = 0
    var whole: RestorableSpan?
    var tables: [TableSpan] = []
    var failedBackups: [UInt64] = []
    /// Whether a part has gone or has broken since the last round of bases.
    var hasDroppedBase: Bool = false
    var clock: RetentionClock = RetentionClock()
    var storedBytes: Int = 0
    package var deletedTables: [DeletedTable] = []

    init(label: ArchiveFile) { self.label = label }

    package init(fields: inout ByteBuffer) throws(DecodingFailure) {
        label = try fields.unpack()
        place = try fields.unpack()
        term = try fields.unpack()
        holder = try fields.unpack()
        note = try fields.unpack()
        origin = try ChangeOrigin(pins: fields.unpack(), feed: fields.unpack(), tokens: fields.unpack())
        heldUntil = try fields.unpack()
        oldestTime = try fields.unpack()
        whole = try fields.unpack()
        tables = try fields.unpack()
        failedBackups = try fields.unpack()
        hasDroppedBase = try fields.unpack()
        clock = try RetentionClock(time: fields.unpack(), behindFor: fields.unpack())
        storedBytes = try fields.unpack()
        deletedTables = try fields.unpack()
    }

    package func encode(fields: inout ByteBuffer) {
        fields.pack(label, place, term, holder, note, origin.pins, origin.feed, origin.tokens)
        fields.pack(heldUntil, oldestTime, whole, tables, failedBackups, hasDroppedBase)
        fields.pack(clock.time, clock.behindFor, storedBytes, deletedTables)
    }
}

/// Where the changes of the next point begin. A part that has no origin breaks.
struct ChangeOrigin: Equatable, Sendable {
    var pins: Snapshot?
    /// The text of the feed's cursor.
    var feed: String?
    /// The checksum of the tokens.
    var tokens: UInt64?
}
