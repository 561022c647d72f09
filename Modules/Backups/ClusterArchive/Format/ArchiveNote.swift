import StateMachines
import TableItems

/// What manifests cannot say: which of them is the newest, and which are retired. Only the newest note counts.
package struct ArchiveNote: ArchiveRecord {
    package var serial: Int
    /// A point whose manifest was in the bucket before this note.
    package var newest: PointName
    /// The last time at which the cluster was seen to have the state of that point.
    package var heldUntil: UInt64
    /// The point with which the window begins. It is whole, unless it is the first, or the first after a promotion.
    package var oldestPoint: Int = 1
    /// The ``PointManifest/firstNeededPoint`` of the oldest point.
    package var firstKeptPoint: Int = 1
    package var backups: [NamedBackup] = []
    /// The gaps between the whole points of the window, in order.
    package var gaps: [WindowGap] = []
    /// The points that the archiver has found to lack files, in order.
    package var losses: [LostSpan] = []
    /// The last tables that were deleted or replaced within the window.
    package var deletedTables: [DeletedTable] = []

    package init(serial: Int, newest: PointName, heldUntil: UInt64) {
        self.serial = serial
        self.newest = newest
        self.heldUntil = heldUntil
    }

    package init(_ file: ArchiveFile, codec: ArchiveCodec) throws(ArchiveFailure) {
        self = try codec.decode(file, by: Self.init(packed:))
        guard file.name == ArchiveNames.note(serial) else { throw .damagedFile(file.name, .invalid("serial number")) }
    }

    package init(fields: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(serial: fields.unpack(), newest: fields.unpack(), heldUntil: fields.unpack())
        oldestPoint = try fields.unpack()
        firstKeptPoint = try fields.unpack()
        backups = try fields.unpack()
        gaps = try fields.unpack()
        if fields.readInteger(as: UInt8.self) == 1 { (losses, deletedTables) = try (fields.unpack(), fields.unpack()) }
        let last = newest.number
        guard 1 <= firstKeptPoint, firstKeptPoint <= oldestPoint, oldestPoint <= last,
            backups.allSatisfy({ $0.point <= last })
        else { throw .invalid("window") }
    }

    package func encode(fields: inout ByteBuffer) {
        fields.pack(serial, newest, heldUntil, oldestPoint, firstKeptPoint, backups, gaps)
        if !losses.isEmpty || !deletedTables.isEmpty { fields.pack(true, losses, deletedTables) }
    }

    /// Returns the note's file. Throws rather than make one that readers would refuse.
    package func file(codec: ArchiveCodec) throws(ArchiveFailure) -> ArchiveFile {
        let file = try codec.file(ArchiveNames.note(serial), with: packed)
        _ = try ArchiveNote(file, codec: codec)
        return file
    }

    /// Returns whether the files of a point have to stay.
    package func keeps(_ point: Int) -> Bool { keeps(anyOf: point...point) }

    func keeps(anyOf points: ClosedRange<Int>) -> Bool {
        points.upperBound >= firstKeptPoint || backups.contains { points.overlaps($0.firstNeededPoint...$0.point) }
    }

    func keeps(allOf points: ClosedRange<Int>) -> Bool {
        points.lowerBound >= firstKeptPoint
            || backups.contains { $0.firstNeededPoint <= points.lowerBound && points.upperBound <= $0.point }
    }
}

/// A table at a point, which is kept beyond the window.
package struct NamedBackup: ArchiveRecord {
    package let id: UInt64
    package let name: String
    package let tableID: UInt64
    package let tableName: String
    /// When it was asked for, in milliseconds since 1970.
    package let time: UInt64
    package let point: Int
    /// The first point of the table's base.
    package let firstNeededPoint: Int

    package init(
        id: UInt64, name: String, tableID: UInt64, tableName: String, time: UInt64, point: Int, firstNeededPoint: Int
    ) {
        self.id = id
        self.name = name
        self.tableID = tableID
        self.tableName = tableName
        self.time = time
        self.point = point
        self.firstNeededPoint = firstNeededPoint
    }

    package init(fields: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(
            id: fields.unpack(), name: fields.unpack(), tableID: fields.unpack(), tableName: fields.unpack(),
            time: fields.unpack(), point: fields.unpack(), firstNeededPoint: fields.unpack())
        guard 1 <= firstNeededPoint, firstNeededPoint <= point else { throw .invalid("point of a backup") }
    }

    package func encode(fields: inout ByteBuffer) {
        fields.pack(id, name, tableID, tableName, time, point, firstNeededPoint)
    }
}
