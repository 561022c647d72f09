import PlantedBugs
import RowGroups
import StateMachines

/// Empties the outboxes that visits find. A visit does not wait for it, so a log that is out of reach delays nothing.
final class OutboxUpkeep {
    /// For each shard, the streams whose drains are in progress, and the failures of the last ones.
    private var running: [Int: Set<UInt64>] = [:]
    private var failures: [Int: [UInt64: GroupFailure]] = [:]

    /// Begins to empty all filled outboxes of a shard, and returns why that has failed the last time, if it has.
    func empty(_ outboxes: [Outbox], in shard: Int, through calls: Calls) -> GroupFailure? {
        let earlier = failures.removeValue(forKey: shard) ?? [:]
        for outbox in outboxes where !PlantedBug.upkeepLeavesNotes.isPlanted {
            let stream = outbox.stream
            failures[shard, default: [:]][stream] = earlier[stream]
            guard running[shard, default: []].insert(stream).inserted else { continue }
            Drain(stream: stream, shard: shard, calls: calls).empty(before: outbox.end) { [self] setback in
                running[shard]?.remove(stream)
                failures[shard, default: [:]][stream] = setback?.cause
            }
        }
        guard let failure = outboxes.compactMap({ earlier[$0.stream] }).first else { return nil }
        return GroupFailure(failure.kind, "changes cannot be moved into their stream: \(failure.reason)")
    }
}
