import StateMachines

/// When to write checkpoints, and how much compaction to do between writes.
///
/// A checkpoint stores the index, so that a start after a crash reads only a part of the log. It writes as many bytes
/// as the index has, so a busy node does it after it has written a multiple of these. An idle node does it earlier, but
/// not often.
package struct MaintenancePolicy: Sendable {
    /// The minimum number of bytes written between two checkpoints of a busy node.
    package var checkpointByteCount = 256 << 20
    /// The minimum number of bytes written before a checkpoint of an idle node.
    package var idleByteCount = 1 << 20
    /// The minimum time between two checkpoints of an idle node.
    package var idleInterval: Duration = .seconds(180)
    /// The least number of bytes of a checkpoint that are written in one step, between two commits.
    package var checkpointStep = 256 << 10
    /// The number of bytes that compaction reads in one step. Between the writes of a busy node, it may read fewer.
    package var compactionStep = 1 << 20
    /// How often to probe a disk that has failed, and to check whether the node is idle.
    package var checkInterval: Duration = .seconds(5)
    /// How often to sync writes that commits did not sync. `nil` if commits sync, or if this is left to the operating
    /// system.
    package var syncInterval: Duration?
    /// The approximate size of an index entry on disk, in bytes.
    private static let entryByteCount = 48

    /// The number of bytes written since the last checkpoint.
    private(set) var bytesSinceCheckpoint = 0
    private var lastCheckpoint = Instant.zero
    private var compactionDebt = 0

    /// Creates the policy that production uses.
    package init() {}

    /// The least number of bytes in a step. Shorter steps delay writes less, but each takes a sync.
    var shortCompactionStep: Int { min(compactionStep, 128 << 10) }

    /// Starts the interval to the first checkpoint.
    mutating func begin(at now: Instant) {
        lastCheckpoint = now
    }

    /// Records that `byteCount` bytes were written to the log.
    mutating func wrote(_ byteCount: Int) {
        bytesSinceCheckpoint += byteCount
        compactionDebt = min(compactionDebt + 3 * byteCount, 64 * compactionStep)
    }

    /// Records that compaction has copied `byteCount` bytes, which a start would have to read too.
    mutating func copied(_ byteCount: Int) {
        bytesSinceCheckpoint += byteCount
    }

    /// Returns whether to write a checkpoint of an index with this number of records.
    func isCheckpointDue(records: Int, isIdle: Bool, at now: Instant) -> Bool {
        let index = records * Self.entryByteCount
        if bytesSinceCheckpoint >= max(checkpointByteCount, 8 * index) { return true }
        return isIdle && bytesSinceCheckpoint >= max(idleByteCount, index / 8)
            && lastCheckpoint.advanced(by: idleInterval) <= now
    }

    /// Returns how many bytes of a checkpoint to write after this number of operations. Each of them may have copied a
    /// leaf of the index, so with the default step, their copies take at most about a quarter of the index's memory.
    /// Compaction copies leaves too, but none is copied twice.
    func checkpointBudget(after operations: Int) -> Int {
        max(checkpointStep, checkpointStep * operations / 32)
    }

    /// Records the start of a checkpoint. A failed one counts too, so that the next attempt waits as long.
    mutating func checkpointed(at now: Instant) {
        bytesSinceCheckpoint = 0
        lastCheckpoint = now
    }

    /// Returns the number of bytes that compaction should read now, and resets it. Three bytes for each byte written
    /// free more than one, so compaction keeps pace with writes that never pause. Returns 0 until there is enough for a
    /// short step.
    mutating func takeCompactionBudget() -> Int {
        guard compactionDebt >= shortCompactionStep else { return 0 }
        defer { compactionDebt = 0 }
        return compactionDebt
    }
}
