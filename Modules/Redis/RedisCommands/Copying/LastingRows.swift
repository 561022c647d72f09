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

    private static func start(of area: RowAccess.Area) -> ByteBuffer { ByteBuffer(integer: area.rawValue) }
}
