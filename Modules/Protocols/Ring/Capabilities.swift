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

    /// Skips fields that it does not know at the end of a message (`ExtensionTag`).
    package static let extensionFields = Self(rawValue: 1 << 0)
    /// Keeps to the lease of a forwarded write, and reports the dots that a write has not seen.
    package static let leases = Self(rawValue: 1 << 1)
    /// Leaves out of a pull what the requesting node has already.
    package static let knownEntries = Self(rawValue: 1 << 2)
    /// Leaves on request, and reads the weights, zones, admissions and replacements that operators have chosen.
    package static let directives = Self(rawValue: 1 << 3)
    /// Keeps the loads of members with unequal weights near their shares.
    package static let balancedWeights = Self(rawValue: 1 << 4)
    /// Compares its copies with those of other owners, and takes operators' commands about repair and reaping.
    package static let antiEntropy = Self(rawValue: 1 << 5)
    /// Takes part in rounds of reaping.
    package static let reaping = Self(rawValue: 1 << 6)
    /// Scans its keys for a listing.
    package static let listing = Self(rawValue: 1 << 7)
    /// Describes its copy of a key for an operator.
    package static let explanation = Self(rawValue: 1 << 8)
    /// Sends partitions in the order of its log.
    package static let bulkCopy = Self(rawValue: 1 << 9)
    /// Answers an offer that has only a digest.
    package static let offerDigests = Self(rawValue: 1 << 10)
    /// Reads objects with a register, and takes part in atomic operations.
    package static let atomicOperations = Self(rawValue: 1 << 11)
    /// Runs atomic operations that are programs.
    package static let programs = Self(rawValue: 1 << 12)
    /// Scans its keys in their order, and reads its log for feeds.
    package static let keyQueries: Self = Self(rawValue: 1 << 13)
    /// Passes messages on to its subscribers at the Redis port.
    package static let channels: Self = Self(rawValue: 1 << 14)
    /// Tells other members about the subscribers of its Redis port, and its host name.
    package static let redisPolls: Self = Self(rawValue: 1 << 15)
    /// Reads the grants that are limited to Redis's database 0.
    package static let databaseGrants: Self = Self(rawValue: 1 << 16)
    /// Places and stores the heads and pages of groups, and runs their programs.
    package static let groups: Self = Self(rawValue: 1 << 17)
    /// Runs the programs of tables, and reads their grants and keys.
    package static let tables: Self = Self(rawValue: 1 << 18)
    /// Takes several reads in one frame.
    package static let readBundles: Self = Self(rawValue: 1 << 19)
    /// Fills a table out of sight, and installs it in one step.
    package static let tableDrafts: Self = Self(rawValue: 1 << 20)
    /// Tells first attempts from retries, and keeps receipts and the outputs of steps within their budgets.
    package static let countedAttempts: Self = Self(rawValue: 1 << 21)
    /// Reads the grants that are limited to some channels.
    package static let channelGrants: Self = Self(rawValue: 1 << 22)
    /// Tells Sentinels whether it can serve its atomic Redis port.
    package static let sentinels: Self = Self(rawValue: 1 << 23)
    /// Removes a dead page of a group without a tombstone, if its coordinator says so, and reads loss marks.
    package static let pageDiscards: Self = Self(rawValue: 1 << 24)
    /// Takes programs and outputs of atomic databases above 16 MiB, and waits for a long command.
    package static let largeSteps: Self = Self(rawValue: 1 << 25)
    /// Reads tables with another number of shards than 64.
    package static let tableShards: Self = Self(rawValue: 1 << 26)
    /// Reads the steps with which writes of tables share their commits.
    package static let sharedCommits: Self = Self(rawValue: 1 << 27)
    /// Reads heads of format 2, and takes part in snapshots, the archive and a standby.
    package static let snapshots: Self = Self(rawValue: 1 << 28)
    /// Keeps the streams of tables, and reads their encryption settings.
    package static let streams: Self = Self(rawValue: 1 << 29)
    /// Stores its data on disks that its operator has declared encrypted. A setting adds it, and not the build.
    package static let encryptedDisks: Self = Self(rawValue: 1 << 30)
    /// Keeps a standby's record of format 2, and orders a point of the archive for any client.
    package static let archiveHealth: Self = Self(rawValue: 1 << 31)
    /// Keeps the creators of triggers, measures their lag, and trims the logs of streams on request.
    package static let triggerHealth: Self = Self(rawValue: 1 << 32)
    /// Can balance the shards of tables.
    package static let balancedTables: Self = Self(rawValue: 1 << 33)
    /// Belongs to a cluster that has chosen to (``Membership/choosesBalancedTables``). The build does not add it.
    package static let choiceOfBalancedTables: Self = Self(rawValue: 1 << 34)
    // No build may announce bit 35. While all members do, those of release 0.7 coordinate puts in place of their first
    // owners, which can lose writes.
    /// Announces when it begins or ceases to be far, and puts far members last.
    package static let farMembers: Self = Self(rawValue: 1 << 36)
    /// Takes any object that a store can hold from a restore or a follower, whatever the limits of its clients are.
    package static let largeRestores: Self = Self(rawValue: 1 << 37)
    /// Holds back concurrent removals that together give up most copies of a partition.
    package static let guardedQuorums: Self = Self(rawValue: 1 << 38)
    /// Reads the partitions that a removal has given up, and takes an absent group in these for lost.
    package static let lossRecords: Self = Self(rawValue: 1 << 39)
    /// Serves and coordinates requests with local quorums, and claims a partition only with the writes of its site.
    package static let localQuorums: Self = Self(rawValue: 1 << 40)

    /// What release 0.2 and all later ones imply.
    package static let sinceRelease2: Self = [.extensionFields, .leases, .knownEntries, .directives]
    /// What release 0.3 and all later ones imply in addition.
    package static let sinceRelease3: Self = [
        .balancedWeights, .antiEntropy, .reaping, .listing, .explanation, .bulkCopy, .offerDigests,
    ]
    /// What this build can do. A new capability is added here, and not to what a release implies.
    package static let own: Self = [
        .sinceRelease2, .sinceRelease3, .atomicOperations, .programs, .keyQueries, .channels, .redisPolls,
        .databaseGrants, .groups, .tables, .readBundles, .tableDrafts, .countedAttempts, .channelGrants, .sentinels,
        .pageDiscards, .largeSteps, .tableShards, .sharedCommits, .snapshots, .streams, .archiveHealth,
        .triggerHealth, .balancedTables, .farMembers, .largeRestores, .guardedQuorums, .lossRecords, .localQuorums,
    ]
}

extension Capabilities {
    /// Releases up to 0.3 split a version at dots and hyphens, so the metadata has neither.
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
        Self.refusal(naming: members.filter { $0.effectiveState.isInRing && !$0.supports(self) }.map(\.name))
    }

    /// Returns the same sentence for the members with these names.
    package static func refusal(naming members: [String]) -> String? {
        let names: [String] = members.sorted()
        guard !names.isEmpty else { return nil }
        return names.count == 1
            ? "\(names[0]) runs a release that does not support this: upgrade it first"
            : "\(names.joined(separator: ", ")) run releases that do not support this: upgrade them first"
    }

    private static func implied(by version: String) -> Self {
        guard Release.readsExtensions(version) else { return [] }
        return Release.comparesCopies(version) ? [.sinceRelease2, .sinceRelease3] : .sinceRelease2
    }
}

extension Member {
    /// What the member can do.
    package var capabilities: Capabilities { Capabilities(announcedIn: softwareVersion) }

    /// The member's release, as operators see it. Release 0.4 reports the version of 0.3, with further capabilities.
    package var release: String {
        let reported: String = String(softwareVersion.prefix { $0 != "+" })
        return reported == "0.3.0" && supports([.atomicOperations, .programs, .keyQueries, .channels])
            ? "0.4.0" : reported
    }

    /// Returns whether the member has all of some capabilities.
    package func supports(_ needed: Capabilities) -> Bool {
        capabilities.isSuperset(of: needed)
    }
}
