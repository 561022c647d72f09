import StateMachines

/// What the follower of an archive asks of the tables of a standby. Each can be repeated after any failure, and can run
/// at several nodes at once. One with a pass fails at each group that has seen a later pass.
package enum StandbyRequest: Sendable {
    /// The key of an item's row without its tag and space, and the packed item, or `nil` if it is removed.
    package typealias Change = (key: ByteBuffer, value: ByteBuffer?)

    case readRecord
    /// Replaces the record if it is the old one. Answered by what it is afterwards.
    case swapRecord(old: ByteBuffer?, new: ByteBuffer)
    /// Stores the claim of a restore, if one is given and the archive has none. Answered by `record`, with the first.
    case claim(archive: UInt64, ByteBuffer?)
    /// Answered by `names`. No follower of an earlier pass can add a table afterwards.
    case list(pass: UInt64)
    case draft(DraftRequest, pass: UInt64)
    /// Gives the table of that name the settings of a definition, and applies changes, whose keys have to ascend.
    /// A change that was begun has to succeed before its item changes for a later pass.
    case change(Table, [Change], pass: UInt64)
    /// Deletes a table if it exists, even a protected one.
    case remove(table: String, pass: UInt64)
    /// Makes all groups of the tables refuse followers for good, and lets their items expire.
    case close
}

package enum StandbyAnswer: Equatable, Sendable {
    case record(ByteBuffer?)
    case done
    /// The table cannot be changed in place: it is missing, or has another key, index or time to live.
    case needsLoad
}
