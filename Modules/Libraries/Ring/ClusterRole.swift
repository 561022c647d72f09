/// Whether a cluster follows the archive of another one. It only moves forward, so merging takes the later role.
package enum ClusterRole: UInt8, Comparable, Sendable {
    case ordinary = 0
    case standby = 1
    /// It serves clients again, and can never follow an archive.
    case promoted = 2

    package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
}

extension Membership {
    /// The latest role that any record names. O(members).
    package var role: ClusterRole { records.reduce(.ordinary) { max($0, $1.directive.role) } }

    /// Moves the cluster to a role, unless it has that or a later one.
    ///
    /// Each record gets the role, and so does each member that joins. So it outlasts the records that are dropped.
    package mutating func advance(to next: ClusterRole) {
        guard role < next else { return }
        for var record in records {
            record.directive.role = next
            merge(record)
        }
    }
}
