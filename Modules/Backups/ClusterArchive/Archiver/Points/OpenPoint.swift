import GroupSnapshots
import StateMachines

/// A point that is being written, and the loops that copy rows into it.
final class OpenPoint {
    /// Some rows of a base, and where it goes on; `nil` at its end.
    struct Slice {
        let rows: [ChangedRow]
        let next: ByteBuffer?
    }

    struct Changes {
        let parts: [(id: PartID, rows: [ChangedRow])]
        let isLast: Bool
    }

    typealias SliceSource = (_ cursor: ByteBuffer?, @escaping SourceCompletion<Slice>) -> Void
    /// Gives the next changes at each call, and the same ones after a failure.
    typealias ChangeSource = (@escaping SourceCompletion<Changes>) -> Void

    let context: ArchiverContext
    let writer: PointWriter
    let setbacks: PartSetbacks
    var draft: PointDraft
    /// The first reason for which a part was left out or its base is stuck.
    private(set) var trouble: ArchiveFailure?
    /// Whether a base has stopped only for lack of time.
    private(set) var hasMoreSlices: Bool = false
    private var sliceTime: Duration = .zero
    /// Whether the next slice is read even if the time is over.
    private var owesSlice: Bool = false

    init(after chain: ArchiveChain, setbacks: PartSetbacks, in context: ArchiverContext) {
        let draft = PointDraft(after: chain.manifest)
        self.context = context
        self.setbacks = setbacks
        self.draft = draft
        // The context's bucket makes the retries, so that the election learns of a failed upload.
        var limits = context.limits.files
        limits.retries = 0
        writer = PointWriter(
            point: draft.number, bucket: context.bucket, codec: chain.codec, scheduler: context.scheduler,
            limits: limits)
    }

    /// Adds time for slices, and allows at least one more.
    func allowSlices(for duration: Duration) {
        sliceTime = max(sliceTime, .zero) + duration
        owesSlice = true
    }

    /// Returns whether a part goes on by its changes. If not, its base begins at this point.
    func follow(_ id: PartID, hasOrigin: Bool) -> Bool {
        if hasOrigin, draft[id]?.isBlank == false { return true }
        draft.markBroken(id)
        return false
    }

    func markBroken(_ ids: [PartID], by failure: SourceFailure) {
        context.node.observe(.broke(reason: "\(title(of: ids)): \(failure.reason)"))
        for id in ids {
            draft.markBroken(id)
            writer.discard(id)
            setbacks.note(failure.reason, of: .base(id))
        }
    }

    func markUnreadable(_ ids: [PartID], because reason: String) {
        note(reason, about: ids)
        for id in ids {
            draft.markUnreadable(id)
            writer.discard(id)
        }
    }

    /// Keeps the rows of a part so far. No upload was in vain, so the next point goes on without a pause.
    func markBehind(_ id: PartID, after failure: SourceFailure?) {
        if let failure { note(failure.reason, about: [id]) }
        draft.markBehind(id)
        setbacks.forget(.changes(id))
    }

    /// Returns whether the base of a part has to wait, and notes why.
    func isPausing(_ id: PartID) -> Bool {
        guard let reason = setbacks.reason(against: .base(id)) ?? setbacks.reason(against: .slices(id)) else {
            return false
        }
        note(reason, about: [id])
        return true
    }

    /// Adds slices to a part's base in progress, if it has one. A failure of the source only stops the base.
    func copySlices(of id: PartID, from source: @escaping SliceSource, then next: @escaping ArchiveCompletion<Void>) {
        guard let part = draft[id], part.isReadable, let base = part.nextBase, !isPausing(id) else {
            return next(.success(()))
        }
        guard exchange(&owesSlice, with: false) || sliceTime > .zero else {
            hasMoreSlices = true
            return next(.success(()))
        }
        let began = context.now
        source(base.cursor) { [self] result in
            let isLast = (try? result.get())?.next == nil
            let added: ArchiveCompletion<Void> = unlessFailed(next) { [self] _ in
                sliceTime -= began.duration(to: context.now)
                if isLast { next(.success(())) } else { copySlices(of: id, from: source, then: next) }
            }
            switch result {
            case .success(let slice):
                setbacks.forget(.slices(id))
                draft.advanceBase(of: id, to: slice.next?.detached)
                writer.add(slice.rows, as: .slice, of: id, then: added)
            case .failure(let failure):
                setbacks.note(failure.reason, of: .slices(id))
                note(failure.reason, about: [id])
                added(.success(()))
            }
        }
    }

    /// Adds all changes of a source, or gives its failure.
    ///
    /// If that wastes blocks beyond the writer's size `start`, by default its present one, the work gets a setback.
    func copyChanges(
        as work: PartSetbacks.Work, from source: @escaping ChangeSource, start: Int? = nil,
        then next: @escaping ArchiveCompletion<SourceFailure?>
    ) {
        if let reason = setbacks.reason(against: work) {
            return next(.success(SourceFailure(kind: .unavailable, reason: reason)))
        }
        let start = start ?? writer.storedBytes
        read(source) { [self] result in
            switch result {
            case .success(let changes):
                let added: ArchiveCompletion<Void> = unlessFailed(next) { [self] _ in
                    guard changes.isLast else { return copyChanges(as: work, from: source, start: start, then: next) }
                    setbacks.forget(work)
                    next(.success(nil))
                }
                context.scheduler.runEach(of: changes.parts[...], then: added) {
                    self.writer.add($0.rows, as: .changes, of: $0.id, then: $1)
                }
            case .failure(let failure):
                if failure.kind == .unavailable, writer.storedBytes > start { setbacks.note(failure.reason, of: work) }
                next(.success(failure))
            }
        }
    }

    /// Repeats a read a few times while its source is unavailable.
    func read<Value>(
        _ source: @escaping (@escaping SourceCompletion<Value>) -> Void, attempt: Int = 1,
        then next: @escaping SourceCompletion<Value>
    ) {
        source { [self] result in
            guard case .failure(let failure) = result, failure.kind == .unavailable,
                attempt < context.limits.readAttempts
            else { return next(result) }
            context.scheduler.after(context.limits.pauses.lowerBound) {
                self.read(source, attempt: attempt + 1, then: next)
            }
        }
    }

    private func note(_ reason: String, about ids: [PartID]) {
        // Any token may read the status, but not the names of all tables.
        let subject: String = if ids.count == 1, case .table = ids[0] { "a table" } else { title(of: ids) }
        trouble = trouble ?? ArchiveFailure(.unavailable, "\(subject) cannot be copied: \(reason)")
    }

    private func title(of ids: [PartID]) -> String { (ids.count == 1 ? draft[ids[0]]?.title : nil) ?? "the tables" }
}

extension ArchivedPart {
    /// Whether it has no slice of any base, so that it loses nothing by a break.
    var isBlank: Bool { base == nil && nextBase?.cursor == nil }
}
