import Ring

/// What the members of a cluster have declared about their disks. Toystore encrypts no table itself, so this decides
/// whether a table may be called encrypted.
package struct ClusterDisks: Sendable {
    /// The disks outside of a cluster, such as those of a backup.
    package static let undeclared: ClusterDisks = ClusterDisks(of: [])

    /// Why tables are not encrypted, and what to do about it; `nil` if they are.
    package let objection: String?

    package init(of members: [Member]) {
        let present = members.filter(\.effectiveState.isInRing)
        let names = present.filter { !$0.supports(.encryptedDisks) }.map(\.name).sorted()
        if present.isEmpty {
            objection = "the disks are not declared encrypted with --disks-are-encrypted true"
        } else if names.isEmpty {
            objection = nil
        } else {
            objection =
                "the disks of \(names.joined(separator: ", ")) are not declared encrypted. Encrypt them, and start "
                + "\(names.count == 1 ? "that node" : "those nodes") with --disks-are-encrypted true"
        }
    }
}
