import AntiEntropy
public import ReplicaHandoff
public import Ring
public import StateMachines
public import WireFormat

/// How much the copies in a cluster differ: the JSON of `GET /v1/repair`.
public struct RepairStatus: Hashable, Sendable, Codable {
    /// A partition whose owners differ.
    public struct Partition: Hashable, Sendable, Codable {
        /// The partition's number.
        public var partition: Int
        /// The number of its keys that differ.
        public var divergentKeys: Int
    }

    /// What one member reports.
    public struct Report: Hashable, Sendable, Codable {
        /// The member's ID.
        public var id: String
        /// The member's name.
        public var name: String
        /// Whether the member only counts the keys that differ, because an operator has paused its repairs.
        public var paused: Bool
        /// The number of the member's keys that differ at another owner.
        public var divergentKeys: Int
        /// The time within which it has compared with all other owners; `nil` if it has not, or cannot now.
        public var asOfSeconds: Double?
        /// The number of comparisons that an operator has asked for, and that are not complete.
        public var pendingComparisons: Int
        /// The number of keys that its comparisons have repaired since it started, at either side.
        public var repairedKeys: Int
        /// The number of its records that are known to be damaged.
        public var damagedRecords: Int
        /// How much of the current pass its scrub has done.
        public var scrubPercent: Int
        /// The number of passes that its scrub has completed since it started.
        public var scrubPasses: Int
    }

    /// The number of keys whose copies still differed after the last comparisons.
    public var divergentKeys: Int
    /// The age of the oldest of these comparisons; `nil` if some owners have not been compared.
    public var asOfSeconds: Double?
    /// The partitions with divergent keys, in ascending order.
    public var partitions: [Partition]
    /// The tokens of at most 100 divergent keys, in decimal.
    public var divergentTokens: [String]
    /// The number of deleted keys, with each copy counted.
    public var tombstones: Int
    /// The reports of the members, sorted by name.
    public var members: [Report]
    /// The names of the members that have not reported, because they are down or run a release before 0.3.
    public var unreported: [String]

    /// Combines the statistics of some members. A key that differs anywhere differs between each of its owners and
    /// another one, so every owner counts all divergent keys of a partition.
    public init(of records: [Member], statistics: [NodeID: NodeStatistics]) {
        (members, unreported, tombstones) = ([], [], 0)
        var counts: [PartitionID: Int] = [:]
        for record in records.sorted(by: { ($0.name, $0.id) < ($1.name, $1.id) }) {
            guard let numbers = statistics[record.id], let summary = numbers.repair else {
                unreported.append(record.name)
                continue
            }
            counts.merge(summary.divergentKeys, uniquingKeysWith: max)
            tombstones &+= Int(clamping: numbers.tombstones ?? 0)
            members.append(
                Report(
                    id: record.id.description, name: record.name, paused: summary.isPaused,
                    divergentKeys: summary.divergentKeys.values.reduce(0, &+),
                    asOfSeconds: summary.ageMilliseconds.map { Double($0) / 1000 },
                    pendingComparisons: summary.pendingComparisons, repairedKeys: summary.repairedKeys,
                    damagedRecords: Int(clamping: numbers.damagedRecords), scrubPercent: summary.scrubPercent,
                    scrubPasses: summary.scrubPasses))
        }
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
public struct RepairRequest: Hashable, Sendable, Codable {
    /// What an operator can do (`RepairCommand`).
    public enum Action: String, Hashable, Sendable, Codable {
        /// Compare all copies now.
        case compare
        /// Only count the keys that differ.
        case pause
        /// Repair them again.
        case resume

        /// The command for the state machines.
        public var command: RepairCommand {
            switch self {
            case .compare: .compare
            case .pause: .pause
            case .resume: .resume
            }
        }
    }

    /// What to do first.
    public var action: Action?
    /// Whether action and status concern only the node that is asked, instead of all members.
    public var local: Bool

    /// Creates a request.
    public init(action: Action? = nil, local: Bool = false) {
        self.action = action
        self.local = local
    }
}
