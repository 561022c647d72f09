import Causality
import GroupSnapshots
import PlantedBugs
import StateMachines
import TableItems

/// Takes a chain into the logbook, then into the bucket, and then into the status.
final class ChainPublisher {
    /// The version of the logbook that the next write expects. It is random, so none returns after a loss.
    var version: ByteBuffer?
    private let context: ArchiverContext
    /// The problem that was last stored, and the version at that time.
    private var reported: (problem: ArchiveFailure?, version: ByteBuffer?)?

    init(_ context: ArchiverContext) { self.context = context }

    func publish(_ chain: ArchiveChain, after earlier: ArchiveChain?, then next: @escaping ArchiveCompletion<Void>) {
        let known = (earlier?.files ?? []).map(\.name)
        let files = chain.files.filter { !known.contains($0.name) }
        let stored: ArchiveCompletion<Void> = unlessFailed(next) { [self] _ in
            // If this fails, the next sweep deletes the note.
            if let old = earlier?.checkpoint.note, old != chain.checkpoint.note {
                context.bucket.delete(old.name) { _ in }
            }
            announce(chain, then: next)
        }
        let committed: ArchiveCompletion<Void> = unlessFailed(next) { [self] _ in
            if PlantedBug.statusPrecedesFiles.isPlanted { announce(chain) { _ in } }
            context.scheduler.runEach(of: files[...], then: stored) {
                self.context.bucket.put($0.bytes, as: $0.name, then: $1)
            }
        }
        commit(chain, then: committed)
    }

    func commit(
        _ chain: ArchiveChain, with other: LogbookWrite = LogbookWrite(), then next: @escaping ArchiveCompletion<Void>
    ) {
        let following = context.scheduler.draw().packed
        var write = other
        write.set(LogbookTag.version.key, to: following)
        chain.store(in: &write)
        swap(write) { result in next(result.map { self.version = following }) }
    }

    /// Stores the time until which the committed point has held. Without it, a takeover would look like a gap.
    func confirm(until time: UInt64, then next: @escaping ArchiveCompletion<Void>) {
        var write = LogbookWrite()
        if !PlantedBug.takeoverForgetsConfirmations.isPlanted {
            write.set(LogbookTag.confirmation.key, to: time.packed)
        }
        swap(write, then: next)
    }

    /// Puts the files of a committed chain that are missing or damaged.
    func putBack(_ chain: ArchiveChain, then next: @escaping ArchiveCompletion<Void>) {
        let bucket = context.bucket
        context.scheduler.runEach(of: chain.files[...], then: next) { file, done in
            let found: ArchiveCompletion<ByteBuffer?> = unlessFailed(done) { bytes in
                if bytes == file.bytes { done(.success(())) } else { bucket.put(file.bytes, as: file.name, then: done) }
            }
            bucket.get(file.name, range: nil, then: found)
        }
    }

    /// Shows a chain whose files are in the bucket to all nodes.
    func announce(_ chain: ArchiveChain, then next: @escaping ArchiveCompletion<Void>) {
        var write = LogbookWrite()
        write.set(LogbookTag.status.key, to: status(of: chain).packed)
        write.set(LogbookTag.windows.key, to: chain.checkpoint.tables.packed)
        write.set(LogbookTag.verdicts.key, to: chain.verdicts.packed)
        swap(write, then: next)
    }

    /// Tells all nodes that the announced chain has what the cluster had when a point was ordered.
    func answer(_ order: ByteBuffer?, then next: @escaping ArchiveCompletion<Void>) {
        var write = LogbookWrite()
        write.set(LogbookTag.pointAnswer.key, to: order)
        swap(write, then: next)
    }

    /// Tries to show a problem, or its end, to all nodes. That deposes nobody.
    func report(_ problem: ArchiveFailure?, then next: @escaping () -> Void) {
        if let reported, reported.problem == problem, reported.version == version { return next() }
        let text = problem.map(context.settings.describe)
        var write = LogbookWrite()
        write.set(LogbookTag.problem.key, to: text?.packed)
        swap(write) { [self] result in
            if case .success = result { reported = (problem, version) } else { reported = nil }
            next()
        }
    }

    private func swap(_ given: LogbookWrite, then next: @escaping ArchiveCompletion<Void>) {
        var write = given
        if !PlantedBug.deposedArchiverPublishes.isPlanted { write.expect(LogbookTag.version.key, toBe: version) }
        let answered: ArchiveCompletion<LogbookWrite.Answer> = unlessFailed(next) { answer in
            next(answer == .applied ? .success(()) : .failure(.deposed))
        }
        context.logbook.write(write, then: answered)
    }

    private func status(of chain: ArchiveChain) -> ArchiveStatus {
        var status = ArchiveStatus()
        status.place = context.settings.place
        status.archiver = context.settings.nodeName
        status.newest = chain.newest
        status.heldUntil = chain.newest?.time ?? 0
        if let note = chain.note, note.newest == chain.newest { status.heldUntil = note.heldUntil }
        let patience = context.limits.patience(at: context.settings.interval)
        status.overdueAt = min(chain.checkpoint.heldUntil, context.scheduler.time.wall) + patience.wholeMilliseconds
        status.oldestTime = chain.checkpoint.oldestTime
        status.whole = chain.checkpoint.whole
        status.gapCount = (chain.note?.gaps.count ?? 0) + chain.losses.count
        status.lostTime = chain.losses.reduce(0) {
            $0 + $1.last - $1.first + UInt64(chain.manifest?.contents.interval ?? 0)
        }
        status.interval = context.settings.interval.wholeMilliseconds
        status.lackedSites = chain.manifest?.contents.lackedSites ?? []
        status.storedBytes = chain.checkpoint.storedBytes
        let parts = chain.manifest?.parts ?? []
        status.unfinishedBases = parts.count { $0.base == nil }
        status.copiedBytes = parts.compactMap { $0.base ?? $0.nextBase }.reduce(0) { $0 + $1.rowBytes }
        return status
    }
}
