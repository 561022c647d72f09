import Causality
import ReplicaSync
import Ring
import StateMachines

/// How much the copies in a cluster differ: the JSON of `GET /v1/repair`.
package struct RepairStatus: Hashable, Sendable, Codable {
    /// A partition whose owners differ.
    package struct Partition: Hashable, Sendable, Codable {
        /// The partition's number.
        package var partition: Int
        /// The number of its keys that differ.
        package var divergentKeys: Int
    }

    /// What one member reports.
    package struct Report: Hashable, Sendable, Codable {
        /// The member's ID.
        package var id: String
        /// The member's name.
        package var name: String
        /// Whether the member only counts the keys that differ, because an operator has paused its repairs.
        package var paused: Bool
        /// The number of the member's keys that differ at another owner.
        package var divergentKeys: Int
        /// The time within which it has compared with all other owners; `nil` if it has not, or cannot now.
        package var asOfSeconds: Double?
        /// The number of comparisons that an operator has asked for, and that are not complete.
        package var pendingComparisons: Int
        /// The number of keys that its comparisons have repaired since it started, at either side.
        package var repairedKeys: Int
        /// The number of stale copies that its reads have found and sent a repair for, since it started.
        package var readRepairs: Int?
        /// The number of its records that are known to be damaged.
        package var damagedRecords: Int
        /// How much of the current pass its scrub has done.
        package var scrubPercent: Int
        /// The number of passes that its scrub has completed since it started.
        package var scrubPasses: Int
        /// Its tombstones and its quarantine.
        package var reaping: ReapReport
    }

    /// What one member reports about reaping.
    package struct ReapReport: Hashable, Sendable, Codable {
        /// The generation of its store, in decimal. Members differ by at most one.
        package var generation: String
        /// Whether an operator has paused its rounds.
        package var paused: Bool
        /// Whether a round is yet to end that was asked for, or that began before a pause.
        package var pending: Bool
        /// Whether its store is out of service until other members have vouched for its copies.
        package var revalidating: Bool
        /// The number of its deleted keys.
        package var tombstones: Int
        /// The number of keys that its rounds have removed from all owners since it started.
        package var reapedKeys: Int
        /// The number of keys in its quarantine.
        package var quarantined: Int
        /// The names of the members because of which its last round has left tombstones.
        package var blockedBy: [String]
    }

    /// The number of keys whose copies still differed after the last comparisons.
    package var divergentKeys: Int
    /// The age of the oldest of these comparisons; `nil` if some owners have not been compared.
    package var asOfSeconds: Double?
    /// The partitions with divergent keys, in ascending order.
    package var partitions: [Partition]
    /// The tokens of at most 100 divergent keys, in decimal.
    package var divergentTokens: [String]
    /// The number of deleted keys, with each copy counted.
    package var tombstones: Int
    /// The number of quarantined keys, with each copy counted.
    package var quarantined: Int
    /// The names of the members that tombstones wait for, sorted.
    package var reapBlockedBy: [String]
    /// The reports of the members, sorted by name.
    package var members: [Report]
    /// The names of the members that have not reported, because they are down.
    package var unreported: [String]
    /// The answer to ``RepairRequest/loss``.
    package var loss: StoreLoss?

    /// Combines the statistics of some members. A key that differs anywhere differs between each of its owners and
    /// another one, so every owner counts all divergent keys of a partition.
    ///
    /// - Parameter only: The one member to report on, or `nil` for all.
    package init(of records: [Member], only: NodeID? = nil, statistics: [NodeID: NodeStatistics]) {
        (members, unreported) = ([], [])
        var counts: [PartitionID: Int] = [:]
        for record in records.sorted(by: { ($0.name, $0.id) < ($1.name, $1.id) }) where only ?? record.id == record.id {
            guard let numbers = statistics[record.id], let summary = numbers.repair else {
                unreported.append(record.name)
                continue
            }
            counts.merge(summary.divergentKeys, uniquingKeysWith: max)
            let reaping = numbers.reaping ?? ReapSummary()
            let reapReport = ReapReport(
                generation: "\(reaping.generation.number)", paused: reaping.isPaused, pending: reaping.isPending,
                revalidating: reaping.isRevalidating, tombstones: Int(clamping: numbers.tombstones ?? 0),
                reapedKeys: reaping.reapedKeys, quarantined: reaping.quarantinedKeys,
                blockedBy: records.filter { reaping.blockers.contains($0.id) }.map(\.name).sorted())
            members.append(
                Report(
                    id: record.id.description, name: record.name, paused: summary.isPaused,
                    divergentKeys: summary.divergentKeys.values.reduce(0, &+),
                    asOfSeconds: summary.ageMilliseconds.map { Double($0) / 1000 },
                    pendingComparisons: summary.pendingComparisons, repairedKeys: summary.repairedKeys,
                    readRepairs: Int(clamping: numbers.readRepairs),
                    damagedRecords: Int(clamping: numbers.damagedRecords), scrubPercent: summary.scrubPercent,
                    scrubPasses: summary.scrubPasses, reaping: reapReport))
        }
        tombstones = members.reduce(0) { $0 &+ $1.reaping.tombstones }
        quarantined = members.reduce(0) { $0 &+ $1.reaping.quarantined }
        // The first owner of a tombstone may be the member that is down.
        reapBlockedBy = tombstones == 0 ? [] : Set(members.flatMap(\.reaping.blockedBy) + unreported).sorted()
        partitions = counts.sorted { $0.key < $1.key }.map {
            Partition(partition: Int($0.key.index), divergentKeys: $0.value)
        }
        let tokens = Set(statistics.values.flatMap { $0.repair?.divergentTokens ?? [] })
        divergentTokens = tokens.sorted().prefix(RepairSummary.tokenLimit).map { "\($0)" }
        divergentKeys = counts.values.reduce(0, &+)
        asOfSeconds = members.allSatisfy { $0.asOfSeconds != nil } ? members.compactMap(\.asOfSeconds).max() : nil
    }
}

/// A request for the ``RepairStatus``, after an optional action. RPC carries its encoding as JSON.
package struct RepairRequest: Hashable, Sendable, Codable {
    /// What an operator can do (`RepairCommand`).
    package enum Action: String, CaseIterable, Sendable, Codable {
        /// Compare all copies now.
        case compare
        /// Only count the keys that differ.
        case pause
        /// Repair them again.
        case resume
        /// Begin a round of reaping now.
        case reap
        /// Begin no further rounds.
        case pauseReaping = "pause-reaping"
        /// Begin rounds again.
        case resumeReaping = "resume-reaping"

        /// The command for the state machines.
        package var command: RepairCommand {
            switch self {
            case .compare: .compare
            case .pause: .pause
            case .resume: .resume
            case .reap: .reap
            case .pauseReaping: .pauseReaping
            case .resumeReaping: .resumeReaping
            }
        }
    }

    /// What to do first.
    package var action: Action?
    /// Whether action and status concern only the node that is asked, instead of all members.
    package var local: Bool
    /// What the node that is asked should do about lost data, in place of the action.
    package var loss: StoreLoss.Action?
    /// The ``StoreLoss/next`` of the previous step of an examination.
    package var position: UInt64?

    /// Creates a request.
    package init(action: Action? = nil, local: Bool = false) {
        self.action = action
        self.local = local
    }
}
