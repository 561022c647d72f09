import StateMachines

/// What a member can do that some other member may not. A feature asks for its own capability, never for a release.
///
/// A member announces its capabilities in ``Member/softwareVersion``. The release implies those that it had when it was
/// published. Further ones follow as build metadata of Semantic Versioning, with their bits in hexadecimal:
/// `0.5.0+caps800`. The module's page says why they are there.
package struct Capabilities: OptionSet, Hashable, Sendable {
    package let rawValue: UInt64

    package init(rawValue: UInt64) {
        self.rawValue = rawValue
    }

    // A bit keeps its meaning for good, because members announce it.

    /// Keeps the loads of members with unequal weights near their shares.
    package static let balancedWeights = Self(rawValue: 1 << 4)
    /// Stores its data on disks that its operator has declared encrypted. A setting adds it, and not the build.
    package static let encryptedDisks: Self = Self(rawValue: 1 << 30)
    /// Can balance the shards of tables.
    package static let balancedTables: Self = Self(rawValue: 1 << 33)
    /// Belongs to a cluster that has chosen to (``Membership/choosesBalancedTables``). The build does not add it.
    package static let choiceOfBalancedTables: Self = Self(rawValue: 1 << 34)
    // No build may announce bit 35. While all members do, those of release 0.7 coordinate puts in place of their first
    // owners, which can lose writes.
    /// Holds back concurrent removals that together give up most copies of a partition.
    package static let guardedQuorums: Self = Self(rawValue: 1 << 38)

    /// The other bits up to 40. Every peer has them, so nothing here asks for them. But a member of release 0.8
    /// switches a feature off unless all members announce its bit.
    private static let retired: Self = Self(rawValue: 0x1b1_bfff_ffef)

    /// What this build can do. A new capability is added here, and not to what a release implies.
    package static let own: Self = [.retired, .balancedWeights, .balancedTables, .guardedQuorums]
}

extension Capabilities {
    /// What the build metadata begins with, also in stored records.
    private static let marker = "caps"
    /// The software version of this build on disks that are declared encrypted.
    package static let encryptedVersion: String = own.union(.encryptedDisks).announcement(by: Release.version)
    /// What this build announces, with the usual ones first.
    private static let ownVersions: [(text: String, capabilities: Self)] = [
        [.own, .choiceOfBalancedTables], .own, [.own, .encryptedDisks, .choiceOfBalancedTables],
        [.own, .encryptedDisks],
    ].map { (each: Self) in (each.announcement(by: Release.version), each) }

    /// Reads the capabilities of a software version, including those that this build does not know. Text that is not a
    /// version implies none, and other build metadata announces none.
    package init(announcedIn version: String) {
        // Each view asks this for every member, and nearly all of them run this build.
        if let known = Self.ownVersions.first(where: { $0.text == version }) {
            self = known.capabilities
            return
        }
        self = Self.implied(by: version)
        let parts = version.split(separator: "+", maxSplits: 1)
        if parts.count == 2, parts[1].hasPrefix(Self.marker),
            let bits = UInt64(parts[1].dropFirst(Self.marker.count), radix: 16)
        {
            formUnion(Self(rawValue: bits))
        }
    }

    /// Returns the software version with which a node of a release announces these capabilities.
    package func announcement(by release: String) -> String {
        let further = subtracting(.implied(by: release))
        return further.isEmpty ? release : "\(release)+\(Self.marker)\(String(further.rawValue, radix: 16))"
    }

    /// Returns why a feature that needs these capabilities at some members is refused, in a sentence that names those
    /// to upgrade; `nil` if all of them have the capabilities. Members that have left or were removed do not count.
    package func refusal(by members: some Sequence<Member>) -> String? {
        let names: [String] = members.filter { $0.effectiveState.isInRing && !$0.supports(self) }.map(\.name).sorted()
        guard !names.isEmpty else { return nil }
        return names.count == 1
            ? "\(names[0]) runs a release that does not support this: upgrade it first"
            : "\(names.joined(separator: ", ")) run releases that do not support this: upgrade them first"
    }

    /// Release 0.2 implies the bits 0 to 3, and all later ones the bits 0 to 10. Stored records rely on that.
    private static func implied(by version: String) -> Self {
        let numbers = version.split(separator: "-", maxSplits: 1).first?.split(separator: ".").map { Int($0) } ?? []
        guard numbers.count == 3, let major = numbers[0], let minor = numbers[1], major > 0 || minor >= 2 else {
            return []
        }
        return Self(rawValue: major > 0 || minor >= 3 ? 0x7ff : 0xf)
    }
}

extension Member {
    /// What the member can do.
    package var capabilities: Capabilities { Capabilities(announcedIn: softwareVersion) }

    /// The member's release, as operators see it. A record that 0.4 has stored says 0.3, with the bits 11 to 14.
    package var release: String {
        let reported: String = String(softwareVersion.prefix { $0 != "+" })
        return reported == "0.3.0" && supports(Capabilities(rawValue: 0x7800)) ? "0.4.0" : reported
    }

    /// Returns whether the member has all of some capabilities.
    package func supports(_ needed: Capabilities) -> Bool {
        capabilities.isSuperset(of: needed)
    }
}
