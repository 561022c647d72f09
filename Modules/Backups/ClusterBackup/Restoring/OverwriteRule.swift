/// Decides whether a restore fills a table or a database of the atomic Redis port.
///
/// These are never merged, and have no tombstones: an empty database may be a queue whose jobs are done. So filling one
/// takes the permission with which deleted keys could return.
package struct OverwriteRule: Sendable {
    /// What the cluster has under the name of a table, or the number of a database.
    package struct Place: Sendable {
        package enum Content: Sendable {
            case nothing
            /// A table that a restore without drafts has not finished.
            case fragment
            /// A table, or keys.
            case data
        }

        /// What a restore or an import has last put there.
        package enum History: Sendable {
            case nothing, thisCopy, anotherCopy
        }

        package let content: Content
        package let history: History

        package init(_ content: Content, history: History) {
            self.content = content
            self.history = history
        }
    }

    /// Why a place is left alone.
    package enum Obstacle: Sendable {
        case notRequested, occupied, emptied, incomplete
    }

    private enum Permission {
        case nothing
        /// Empty places without a history.
        case unused
        case empty
        case all
    }

    private let permission: Permission
    /// Whether it is a whole restore into another cluster, which then has to get each part of the backup once.
    package let isRecovery: Bool

    /// Creates the rule for a whole backup, with the operator's choice whether deleted data may return.
    package init(inOwnCluster isOwn: Bool, revives: Bool?) {
        permission = isOwn || revives == false ? .nothing : revives == true ? .empty : .unused
        isRecovery = !isOwn
    }

    /// Creates the rule for the parts that the operator has named.
    package init(replaces: Bool) {
        permission = replaces ? .all : .empty
        isRecovery = false
    }

    package var mayFill: Bool { permission != .nothing }
    /// Whether no place has an obstacle. The restore then reads none of the old data, which may be damaged.
    package var replaces: Bool { permission == .all }

    package func obstacle(at place: Place) -> Obstacle? {
        switch (permission, place.content) {
        case (.all, _): nil
        case (_, .data): .occupied
        case (.nothing, .fragment): .incomplete
        case (.nothing, .nothing): .notRequested
        case (.unused, .nothing) where place.history != .nothing: .emptied
        case (.unused, _), (.empty, _): nil
        }
    }

    /// Returns whether the restore is incomplete if it leaves a place alone. It is, unless it repeats a recovery
    /// whose copy is still there.
    package func isIncomplete(leaving place: Place) -> Bool {
        !(isRecovery && place.content == .data && place.history == .thisCopy)
    }
}
