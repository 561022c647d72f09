import Causality
import Synchronization

/// A check of each reaped record that uses only the store's own log, and nothing that the round's leader has sent.
///
/// It counts, and does not prevent the drop: the store cannot tell a wrong proof from a tombstone that was reaped here,
/// and has come back from another owner before a late request to drop it.
struct ReapCheck {
    /// The number of generations that a round passes between confirming a tombstone and dropping it.
    private static let restingGenerations: UInt64 = 4

    /// The sequence numbers at which the last few generations have begun, oldest first.
    private var starts: [(generation: ReapGeneration, sequence: UInt64)] = []

    /// Stores the sequence number at which a generation began, and keeps it while later records are too recent to reap.
    mutating func noteStart(of generation: ReapGeneration, at sequence: UInt64) {
        guard starts.last?.generation != generation else { return }
        starts.append((generation, sequence))
        starts.removeAll { $0.generation.advanced(by: Self.restingGenerations) <= generation }
    }

    /// Counts a reap as unproven if the record has a live value, or was written in the last four generations.
    ///
    /// After a restart, the store does not know the first sequence numbers of earlier generations. So it may fail to
    /// count a record that was written in one of them.
    func countIfUnproven(_ record: Record, at reader: ObjectReader) {
        let isRecent = starts.first.map { record.sequence > $0.sequence } ?? false
        // While the time is not certain, only a value that never expires counts.
        let endedBy = reader.shared.endedBy.load(ordering: .relaxed)
        let time = endedBy == 0 ? UInt64.max : UInt64(endedBy) * 1000
        if isRecent || ObjectReader.object(in: record)?.isDeleted(at: time) == false {
            reader.shared.unprovenReaps.add(1, ordering: .relaxed)
        }
    }
}
