import Causality
import PlantedBugs
import StateMachines
import Synchronization

/// Keeps a store's generation and its suspension, and shows both to readers.
///
/// The generation is a record in the same log as the objects, so a log that loses its end goes back to an earlier
/// generation too. Its number is the record's hash, which the index has even if the disk fails to read the record.
struct StoreGeneration {
    private static let token: UInt64 = 1
    private static let key = ByteBuffer(string: "generation")

    private(set) var reapCheck = ReapCheck()
    private let reader: ObjectReader

    /// Reads the generation at a start. Suspends the store if records were lost since it was written: one of them may
    /// have been all that hid a deleted value further back in the log.
    init(reader: ObjectReader) {
        self.reader = reader
        if PlantedBug.generationIsNotLoaded.isPlanted { return }
        let record = entry.flatMap { (try? reader.engine.read([$0], in: .meta))?[0] }
        publish(ReapGeneration(entry?.hash ?? 0), starts: GenerationStarts(decoding: record?.value))
        setSuspended(reader.generation > .first && reader.generationSequence < reader.engine.lossSequence)
    }

    /// Moves to a generation, and ends a suspension, once the batch is stored.
    func enter(_ generation: ReapGeneration, with batch: inout Batch) {
        write(generation, into: &batch)
        batch.endsSuspension = true
    }

    /// Suspends the store at once, even if the batch was to end a suspension.
    func suspend(overriding batch: inout Batch) {
        setSuspended(true)
        batch.endsSuspension = false
    }

    /// Writes the generation again, if its record is among the damaged ones.
    func restore(damagedIn reports: [SegmentDamage], into batch: inout Batch) {
        let isDamaged = reports.contains { $0.tokens.contains(Self.token) || $0.records > $0.tokens.count }
        if isDamaged, !reader.isSuspended, reader.generation > .first { write(reader.generation, into: &batch) }
    }

    /// Shows readers the generation of a batch, which is stored, so that everything accepted before it is visible.
    mutating func publish(_ generation: ReapGeneration, endingSuspension: Bool) {
        publish(generation, starts: starts(entering: generation))
        if endingSuspension { setSuspended(false) }
    }

    private var entry: IndexEntry? {
        reader.engine.scan(.meta, tokens: Self.token...Self.token, after: nil, limit: 64).last { $0.isDeleted }
    }

    private func write(_ wanted: ReapGeneration, into batch: inout Batch) {
        let generation = max(wanted, batch.generation ?? reader.generation)
        batch.generation = generation
        // The next start may find records that this one cannot check, so it has to find the old generation too.
        guard !reader.hasUnreadLog else { return }
        // The state tells this record from a mark with the same token.
        batch.records.put(
            .meta, token: Self.token, key: Self.key, value: starts(entering: generation).encoded,
            hash: generation.number, state: .deleted, replacing: entry?.sequence, mayRepeat: true)
    }

    private func starts(entering generation: ReapGeneration) -> GenerationStarts {
        reader.shared.starts.withLock { $0 }.moving(from: reader.generation, to: generation)
    }

    private mutating func publish(_ generation: ReapGeneration, starts: GenerationStarts) {
        let sequence = entry?.sequence ?? 0
        reader.shared.starts.withLock { $0 = starts.stored(at: sequence) }
        reader.shared.generationSequence.store(sequence, ordering: .releasing)
        reader.shared.generation.store(generation.number, ordering: .releasing)
        reapCheck.noteStart(of: generation, at: sequence)
    }

    private func setSuspended(_ isSuspended: Bool) {
        reader.shared.isSuspended.store(isSuspended, ordering: .releasing)
    }
}
