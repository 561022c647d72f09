import GroupSnapshots
import PlantedBugs
import StateMachines

/// Finds the points that are too old, and deletes files. No point waits for it.
final class Housekeeper {
    private enum Chore: CaseIterable {
        case search, sweep, leftovers
    }

    /// The start of the window for the next note.
    private(set) var windowStart: WindowStart?
    var storedBytes: Int
    let losses: LossWatch
    private let context: ArchiverContext
    private var clock: RetentionClock
    private var lastReading: Instant
    private var running: Set<Chore> = []
    private var failures: [Chore: ArchiveFailure] = [:]
    private var nextSearch: Instant
    private var nextSweep: Instant
    private var sweep: FileSweep?
    /// The note of the last sweep.
    private var swept: ArchiveNote?

    init(of chain: ArchiveChain, in context: ArchiverContext) {
        self.context = context
        losses = LossWatch(context)
        storedBytes = chain.checkpoint.storedBytes
        clock = chain.checkpoint.clock
        lastReading = context.now
        nextSearch = context.now
        nextSweep = context.now
    }

    var failure: ArchiveFailure? {
        losses.trouble
            ?? Chore.allCases.compactMap { failures[$0] }.first.map {
                ArchiveFailure($0.kind, "old files cannot be removed: \($0)")
            }
    }

    func stop() { sweep?.isStopped = true }

    func record(in checkpoint: inout ArchiveCheckpoint) {
        checkpoint.clock = clock
        checkpoint.storedBytes = storedBytes
    }

    /// Begins to delete the files of failed attempts. Those that it leaves, such as locked ones, go with the point of
    /// their number.
    func discard(_ names: [String]) {
        guard let done = begin(.leftovers) else { return }
        let ended: ArchiveCompletion<Void> = { result in
            if case .failure(let failure) = result, failure.kind == .inaccessible {
                done(.success(()))
            } else {
                done(result)
            }
        }
        context.scheduler.runEach(of: names[...], then: ended) { self.context.bucket.delete($0, then: $1) }
    }

    /// Begins the work that is due, for a chain whose note is in the bucket.
    func tend(_ chain: ArchiveChain) {
        losses.tend(chain)
        guard var note = chain.note else { return }
        if PlantedBug.filesGoBeforeTheirNote.isPlanted, let windowStart {
            note.firstKeptPoint = windowStart.firstNeededPoint
        }
        if let start = advanceClock(), nextSearch <= context.now, let done = begin(.search) {
            search(under: note, with: chain.codec, at: start, then: done)
        }
        let hasRetired = note.firstKeptPoint != swept?.firstKeptPoint || note.backups != swept?.backups
        if hasRetired || nextSweep <= context.now, let done = begin(.sweep) {
            beginSweep(of: chain, under: note, then: done)
        }
    }

    private var pause: Duration { min(context.limits.retirementInterval, context.settings.retention / 4) }

    /// Returns the completion of a chore, or `nil` if that is still running.
    private func begin(_ chore: Chore) -> ArchiveCompletion<Void>? {
        guard running.insert(chore).inserted else { return nil }
        return { [self] result in
            running.remove(chore)
            guard case .failure(let failure) = result else { return failures[chore] = nil }
            failures[chore] = failure
            let retry = context.now.advanced(by: context.limits.pauses.upperBound)
            if chore == .search { nextSearch = retry }
            if chore == .sweep { nextSweep = retry }
        }
    }

    /// Returns the time at which the window begins. Each step counts, because an archiver may not last until its
    /// second search.
    private func advanceClock() -> UInt64? {
        guard let time = context.vouchedTime, let retention = context.retention else { return nil }
        let now = context.now
        let elapsed = exchange(&lastReading, with: now).duration(to: now).wholeMilliseconds
        return clock.advance(to: time, after: elapsed, retention: retention.wholeMilliseconds)
    }

    private func search(
        under note: ArchiveNote, with codec: ArchiveCodec, at start: UInt64,
        then next: @escaping ArchiveCompletion<Void>
    ) {
        nextSearch = context.now.advanced(by: pause)
        let source = FileSource(
            bucket: context.bucket, codec: codec, scheduler: context.scheduler, limits: context.limits.files)
        WindowStart.find(at: start, under: note, in: source) { result in next(result.map { self.windowStart = $0 }) }
    }

    private func beginSweep(
        of chain: ArchiveChain, under note: ArchiveNote, then next: @escaping ArchiveCompletion<Void>
    ) {
        swept = note
        nextSweep = context.now.advanced(by: context.limits.sweepInterval)
        let before = storedBytes
        sweep = FileSweep(of: chain, under: note, in: context)
        sweep?.run { result in next(result.map { self.storedBytes += $0 - before }) }
    }
}
