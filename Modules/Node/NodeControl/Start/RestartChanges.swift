import Ring

/// The differences between a member's records before and after a restart, as text for the log.
package struct RestartChanges: Hashable, Sendable, CustomStringConvertible {
    /// One changed setting.
    package struct Change: Hashable, Sendable {
        /// The setting.
        package let setting: String
        /// The previous value.
        package let old: String
        /// The new value.
        package let new: String
    }

    /// The changed settings.
    package let changes: [Change]
    /// The number of copies of partitions that move because of the changes.
    package let transfers: Int
    /// The changed settings that an operator's directive overrides.
    private let overridden: [String]

    /// Compares a member's record before the restart with its record in `membership`. Returns `nil` if nothing has
    /// changed. O(partitions × members) if something has.
    package init?(from old: Member, in membership: Membership, configuration: RingConfiguration) {
        guard let new = membership[old.id] else { return nil }
        func quoted(_ text: String) -> String { "\"\(text)\"" }
        // The software version also announces the disks, which a setting changes, and a choice of the cluster.
        let isSameRelease =
            old.release == new.release && old.capabilities != new.capabilities
            && old.capabilities.symmetricDifference(new.capabilities)
                .isSubset(of: [.encryptedDisks, .choiceOfBalancedTables])
        let settings: [(String, String, String)] = [
            ("name", quoted(old.name), quoted(new.name)), ("zone", quoted(old.zone), quoted(new.zone)),
            ("weight", "\(old.weight)", "\(new.weight)"),
            ("address", "\(old.endpoint)", "\(new.endpoint)"),
            ("release", old.softwareVersion, isSameRelease ? old.softwareVersion : new.softwareVersion),
            ("disks-are-encrypted", "\(old.supports(.encryptedDisks))", "\(new.supports(.encryptedDisks))"),
        ]
        changes = settings.filter { $0.1 != $0.2 }.map { Change(setting: $0.0, old: $0.1, new: $0.2) }
        guard !changes.isEmpty else { return nil }
        let directed: [String: Bool] = ["zone": new.directive.zone != nil, "weight": new.directive.weight != nil]
        overridden = changes.map(\.setting).filter { directed[$0] == true }
        let before = Membership(membership.records.map { $0.id == old.id ? old : $0 })
        let plan = RingPlan(
            from: HashRing(before, configuration: configuration), to: HashRing(membership, configuration: configuration)
        )
        transfers = plan?.transfers ?? 0
    }

    /// `weight 100 is now 200: 85 copies of partitions move`.
    package var description: String {
        let settings = changes.map {
            "\($0.setting) \($0.old) is now \($0.new)"
                + (overridden.contains($0.setting) ? " (which toystore \($0.setting) has overridden)" : "")
        }.joined(separator: ", ")
        return transfers == 0
            ? "\(settings); no partition moves"
            : "\(settings); \(transfers) copies of partitions move between members"
    }
}
