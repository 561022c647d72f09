import RowGroups
import StateMachines

/// The stamps of keys that were watched while they had no value. The creation of a key removes its stamp, so `EXEC`
/// notices a value that has come and gone.
///
///     hashed name  →  stamp 8 · end 8
struct AbsenceWatches {
    /// How long a stamp lasts at least, in milliseconds. After that, the key may count as changed.
    private static let lifetime: UInt64 = 3_600_000

    /// The number of stamps from which the oldest one ends early. Refused producers must not fill the reserve.
    private var countLimit: Int { access.rows.isStoreFull ? 1 << 9 : 1 << 16 }

    let access: RowAccess

    var timetable: Timetable { Timetable(section: access[.watchExpiries]) }

    func stamp(of key: ByteBuffer) throws -> UInt64? { try entry(of: key)?.stamp }

    /// Returns the stamp of a key, which is `fresh` if it has had none.
    func watch(_ key: ByteBuffer, fresh: UInt64, at now: UInt64) throws -> UInt64 {
        let (stamp, end): (UInt64, UInt64) = try entry(of: key) ?? (fresh, 0)
        guard end < now + Self.lifetime else { return stamp }
        if end == 0, try timetable.section.count() >= countLimit {
            for oldest in try timetable.keys(before: .max, limit: 1) { try self.end(of: oldest) }
        }
        try access[.watches].set(
            key, to: ByteBuffer(integer: stamp).followed(by: ByteBuffer(integer: now + 2 * Self.lifetime)))
        try timetable.move(key, from: end, to: now + 2 * Self.lifetime)
        return stamp
    }

    func end(of key: ByteBuffer) throws {
        guard let end = try entry(of: key)?.end else { return }
        try access[.watches].remove(key)
        try timetable.move(key, from: end, to: 0)
    }

    private func entry(of key: ByteBuffer) throws -> (stamp: UInt64, end: UInt64)? {
        guard var bytes = try access[.watches].value(for: key) else { return nil }
        return try (bytes.decodeInteger("stamp"), bytes.decodeInteger("end"))
    }
}
