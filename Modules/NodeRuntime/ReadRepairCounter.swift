import NodeCore
import Synchronization

/// Counts the stale copies that reads have found, and sent a repair for. Any thread can use it.
final class ReadRepairCounter: Sendable {
    private let copies = Atomic<UInt64>(0)

    var count: UInt64 { copies.load(ordering: .relaxed) }

    /// Counts an observation, if it is about stale copies.
    func note(_ observation: ServerObservation) {
        switch observation {
        case .node(.shard(.repaired(let replicas))), .node(.shard(.wroteBack(let replicas))):
            copies.wrappingAdd(UInt64(replicas), ordering: .relaxed)
        default:
            break
        }
    }
}
