import StateMachines
import Storage

/// What one member has found damaged or lost among the plain keys, for `toystore repair --lost`.
package struct StoreLoss: Hashable, Sendable, Codable {
    /// What an operator wants of a member.
    package enum Action: String, Sendable, Codable {
        case list
        /// Reads a part of the log, from ``RepairRequest/position`` on.
        case examine
        /// Gives up the records that the other owners could not restore.
        case acceptRecords = "accept-records"
        /// Gives up the partitions whose last holders were removed, for the whole cluster.
        case acceptPartitions = "accept-partitions"
    }

    /// A key whose record is damaged.
    package struct Key: Hashable, Sendable, Codable {
        /// In decimal.
        package let token: String
        /// Absent if the damage has hit it too.
        package let name: [UInt8]?
    }

    /// The most keys that a member lists.
    package static let keyLimit: Int = 1000

    /// The first damaged keys, in the order of their tokens.
    package var keys: [Key] = []
    /// Whether it has lost records of unknown keys.
    package var lacksUnknownKeys: Bool = false
    /// Why it does not give up its records now; absent if it would.
    package var obstacle: String?
    /// The partitions whose last holders were removed.
    package var partitions: [Int] = []

    /// Whether it is still finding out what is damaged, or restoring that from the other owners.
    package var isChanging: Bool = false
    /// Where the examination of its log goes on; absent at the end.
    package var next: UInt64?

    /// Whether the member's store has anything to give up.
    package var hasRecords: Bool { lacksUnknownKeys || !keys.isEmpty }

    /// Adds what a store has. It reads the disk, and takes O(objects) if any is damaged.
    package mutating func add(damageOf reader: ObjectReader) {
        isChanging = isChanging || LogExamination(of: reader)?.awaitsCompaction == true
        lacksUnknownKeys = reader.mayLackRecords
        keys = reader.damagedKeys(limit: Self.keyLimit).map { entry in
            Key(token: "\(entry.token)", name: reader.key(ofDamaged: entry).map { Array($0.readableBytesView) })
        }
    }
}
