import PlantedBugs
import StateMachines

/// The latest pass in which a follower has used a group of a standby. It shuts out late followers.
///
///     pass 8 · is loaded 1
package struct StandbyMark {
    /// It lies beside the first rows of a database or a shard, which most programs read anyway.
    package static let key: ByteBuffer = ByteBuffer(bytes: [0, 1])
    /// The rows of a database without its mark, which belongs to its cluster and is never copied.
    package static let laterRows: KeyRange = KeyRange(start: ByteBuffer(bytes: [1]), end: nil)
    /// The pass of a promotion, which no follower reaches.
    package static let closed: UInt64 = .max

    private let pass: UInt64
    /// Whether a draft with all rows was installed in that pass.
    package var isLoaded: Bool

    /// Raises a group's mark to a pass, and returns it. Throws if the group has a later one.
    @discardableResult
    package static func raise(to pass: UInt64, in rows: GroupRows) throws(GroupFailure) -> StandbyMark {
        if let mark = try read(from: rows), mark.pass >= pass {
            guard mark.pass == pass || PlantedBug.lateFollowerPasses.isPlanted else {
                throw GroupFailure(.invalid, "the standby is beyond pass \(pass), or was promoted")
            }
            return mark
        }
        let mark = StandbyMark(pass: pass, isLoaded: false)
        try mark.store(in: rows)
        return mark
    }

    /// Returns whether nothing may expire in a group. Later points have only the rows that change at the source.
    package static func suspendsExpiry(in rows: GroupRows) throws(GroupFailure) -> Bool {
        guard let mark = try readUnlessLost(from: rows) else { return false }
        return mark.pass != closed && !PlantedBug.standbyExpires.isPlanted
    }

    /// Keeps a group's mark while a function replaces all of its rows.
    package static func keep(in rows: GroupRows, during replace: () throws(GroupFailure) -> Void) throws(GroupFailure) {
        let mark = try readUnlessLost(from: rows)
        try replace()
        try mark?.store(in: rows)
    }

    package func store(in rows: GroupRows) throws(GroupFailure) {
        var value = ByteBuffer(integer: pass)
        value.writeInteger(UInt8(isLoaded ? 1 : 0))
        try rows.setInHead(Self.key, to: value)
    }

    private static func read(from rows: GroupRows) throws(GroupFailure) -> StandbyMark? {
        guard var value = try rows.value(for: key), let pass: UInt64 = value.readInteger() else { return nil }
        return StandbyMark(pass: pass, isLoaded: value.readInteger(as: UInt8.self) == 1)
    }

    private static func readUnlessLost(from rows: GroupRows) throws(GroupFailure) -> StandbyMark? {
        try rows.skippingLoss { () throws(GroupFailure) in try read(from: rows) }.value
    }
}
