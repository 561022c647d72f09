import ClusterArchive
import RedisCommands
import RowGroups
import StateMachines
import TableEngine

/// What a group holds. That decides who interprets its programs, and what a visit of the upkeep does.
package enum GroupKind: Hashable, Sendable {
    case database(Int)
    case tables(TableGroup)
    case logbook

    package static let all: [GroupKind] =
        DatabaseStep.databases.map(database) + TableGroup.all().map(tables) + [logbook] + TableGroup.logs.map(tables)
    package static let headKeys: [ByteBuffer] = all.map { GroupKeys.standard.head(of: $0.name) }
    private static let byName: [ByteBuffer: GroupKind] = Dictionary(uniqueKeysWithValues: all.map { ($0.name, $0) })

    package init?(name: ByteBuffer) {
        guard let kind = Self.byName[name] else { return nil }
        self = kind
    }

    package var name: ByteBuffer {
        switch self {
        case .database(let number): DatabaseStep.groups[number]
        case .tables(let group): group.name
        case .logbook: Logbook.group
        }
    }

    /// The changes that the group keeps in its head, or `nil` for the usual size. A shard keeps fewer, because each
    /// swap logs them again, and most of its batches have only one write.
    package var headBytes: Int? { if case .tables(.shard) = self { 4 << 10 } else { nil } }

    /// Whether a program can be a slow script, for which no other group should wait.
    package var runsScripts: Bool { if case .database = self { true } else { false } }

    /// Whether clients expect an expiry within a fraction of a second, so that a visit has to follow each write.
    package var expiresPromptly: Bool { if case .database = self { true } else { false } }
}
