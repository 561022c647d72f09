import RowGroups
import StateMachines

/// The rows that a restored database needs.
package enum LastingRows {
    /// All areas in order, without the rows of ``Following`` and ``AbsenceWatches``. Those serve a connection, and
    /// change even if no client writes.
    package static let ranges: [KeyRange] = [
        StandbyMark.laterRows.before(following),
        KeyRange.all.after(following, isReversed: false).before(start(of: .watches)),
        KeyRange.all.from(start(of: .contents)),
    ]

    private static let following: ByteBuffer = start(of: .settings).followed(by: Following.key)

    /// Returns whether a row is the one that each key of the database has.
    package static func isRecord(_ row: ByteBuffer) -> Bool {
        row.readableBytesView.first == RowAccess.Area.records.rawValue
    }

    /// Returns whether a row says that a key expires before a time, in milliseconds since 1970.
    package static func isExpiry(_ row: ByteBuffer, before time: UInt64) -> Bool {
        var rest = row
        guard let (area, expiry) = rest.readMultipleIntegers(as: (UInt8, UInt64).self) else { return false }
        return area == RowAccess.Area.expiries.rawValue && expiry < time
    }

    private static func start(of area: RowAccess.Area) -> ByteBuffer { ByteBuffer(integer: area.rawValue) }
}
