import StateMachines

/// What a snapshot is to have besides the tables, and for whom.
package struct SnapshotRequest: Sendable {
    let databases: [ByteBuffer]
    let term: UInt64?
    let parent: Snapshot?
    let allowsPartial: Bool
    /// The most pins of readers that a group may have with the new one.
    var readerLimit: Int?

    /// Returns the request of a backup or an export, for the groups of some databases.
    package static func reader(databases: [ByteBuffer], allowsPartial: Bool = false) -> Self {
        Self(databases: databases, term: nil, parent: nil, allowsPartial: allowsPartial)
    }

    /// Returns the request of the archiver, which allows a partial snapshot. The parent's pins stay, and serve again
    /// if they are current. Any other pins of the archive may be released.
    package static func archive(databases: [ByteBuffer], term: UInt64, keeping parent: Snapshot?) -> Self {
        Self(databases: databases, term: term, parent: parent, allowsPartial: true)
    }
}
