import Causality
import PlantedBugs
import StateMachines
import Synchronization

/// What a store knows for the readers of its changes: where its log ends, what it has written last, which positions of
/// earlier runs still hold, and what it has reaped. Any thread can use it.
///
/// Until a feed reads the store, this writes nothing, and costs a commit two locks.
package final class ChangeLog: Sendable {
    private struct State: Sendable {
        var record: FeedRecord = FeedRecord(generation: .first, reaped: 0)
        /// The record on disk, or `nil` if there is none.
        var stored: FeedRecord?
        var isKept: Bool = false
        var end: UInt64 = 0
        var journal: ChangeJournal?
        var journalByteLimit: Int = 0
        var isAwaited: Bool = false
    }

    private let state: Mutex<State> = Mutex(State())

    // MARK: - For readers

    /// The highest sequence number of an object. Everything up to it is in the index.
    package var end: UInt64 { state.withLock { $0.end } }

    /// The highest sequence number of a record that was reaped, or is about to be.
    package var reaped: UInt64 { state.withLock { $0.record.reaped } }

    /// The sequence number after which no record may be reaped, or the highest one if any may.
    package var reapableThrough: UInt64 {
        get { state.withLock { $0.record.held } }
        set { state.withLock { $0.record.held = newValue } }
    }

    /// Gives this run the ID that positions in it have. Returns whether that is on disk; if not, the next commit
    /// stores it.
    package func name(boot: UInt64) -> Bool {
        state.withLock { state in
            (state.record.boot, state.isKept) = (boot, true)
            return state.stored?.boot == boot
        }
    }

    /// Returns the last sequence number that the disk has of an earlier run, or `nil` if it does not know the run.
    package func end(ofBoot id: UInt64) -> UInt64? {
        state.withLock { $0.record.earlier.last { $0.id == id }?.end }
    }

    /// Keeps a journal of about this size from now on, or none if that is 0.
    package func keepJournal(byteLimit: Int) {
        state.withLock { state in
            state.journal = byteLimit == 0 ? nil : state.journal ?? ChangeJournal(after: state.end)
            state.journalByteLimit = byteLimit
        }
    }

    /// Returns the journal after a sequence number, or `nil` if it does not reach back that far.
    package func journal(after sequence: UInt64, byteLimit: Int = .max) -> ChangeJournal? {
        state.withLock { $0.journal?.part(after: sequence, byteLimit: byteLimit) }
    }

    /// Asks for a wake-up call once the log goes beyond a sequence number. Returns `false` if it does already.
    package func watch(beyond sequence: UInt64) -> Bool {
        state.withLock { state in
            if state.end <= sequence { state.isAwaited = true }
            return state.end <= sequence
        }
    }

    // MARK: - For the writer

    /// Reads the record at a start. `end` is the highest sequence number of an object in the index.
    func open(_ reader: ObjectReader, end: UInt64) {
        let entry: IndexEntry? = Self.entry(in: reader)
        let stored: FeedRecord? = entry.flatMap { (try? reader.engine.read([$0], in: .meta))?[0] }
            .flatMap { FeedRecord(decoding: $0.value) }
        let end: UInt64 = max(end, entry?.sequence ?? 0, reader.generationSequence)
        // A round drops only what was written before its generations.
        var record: FeedRecord = FeedRecord(generation: reader.generation, reaped: reader.generationSequence)
        if let stored, stored.generation == reader.generation, reader.isComplete {
            record = stored
            if stored.boot != 0 { record.earlier.append(FeedRecord.Boot(id: stored.boot, end: end)) }
            (record.boot, record.earlier) = (0, record.earlier.suffix(FeedRecord.bootLimit))
        }
        if PlantedBug.restartForgetsReaping.isPlanted { (record.reaped, record.held) = (0, .max) }
        state.withLock { $0 = State(record: record, stored: stored, isKept: entry != nil, end: end) }
    }

    /// Notes that a record is about to be reaped.
    func noteReaping(of sequence: UInt64) {
        state.withLock { $0.record.reaped = max($0.record.reaped, sequence) }
    }

    /// Adds the record to a batch if it is due, and returns it.
    func addRecord(to batch: inout Batch, of reader: ObjectReader) -> FeedRecord? {
        guard case (var record, let stored)? = state.withLock({ $0.isKept ? ($0.record, $0.stored) : nil }) else {
            return nil
        }
        record.generation = batch.generation ?? reader.generation
        // If the newest object is dropped, only this record shows a start how far the log went.
        guard record != stored || batch.records.operations.contains(where: { $0.space == .objects && $0.isDrop }) else {
            return nil
        }
        // The state tells this record from a mark with the same token.
        batch.records.put(
            .meta, token: FeedRecord.token, key: FeedRecord.key, value: record.encoded, hash: 0, state: .deleted,
            replacing: Self.entry(in: reader)?.sequence, mayRepeat: true)
        return record
    }

    /// Notes a batch that is in the index. Returns whether a reader waits for it.
    func note(_ batch: WriteBatch, first: UInt64, with record: FeedRecord?) -> Bool {
        let last: Int? = batch.operations.lastIndex(where: \.isObject)
        return state.withLock { state in
            if let record { state.stored = record }
            guard let last else { return false }
            state.end = first + UInt64(last)
            let byteLimit: Int = state.journalByteLimit
            state.journal?.add(batch, first: first, byteLimit: byteLimit)
            return exchange(&state.isAwaited, with: false)
        }
    }

    private static func entry(in reader: ObjectReader) -> IndexEntry? {
        reader.engine.scan(.meta, tokens: FeedRecord.token...FeedRecord.token, after: nil, limit: 64).last(
            where: \.isDeleted)
    }
}
