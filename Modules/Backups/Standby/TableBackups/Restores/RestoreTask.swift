import ClusterArchive
import DynamoProtocol
import GroupSnapshots
import TableEngine
import TableItems

/// Puts a table from the archive in the place of its placeholder, or notes there why it cannot.
final class RestoreTask {
    let placeholder: Table
    private(set) var hasEnded: Bool = false
    /// Whether it waits for its next attempt.
    private(set) var isPausing: Bool = false
    private let origin: RestoreOrigin
    private let context: TableBackupContext
    private var attempts: Int = 0
    private var isCancelled: Bool = false
    private var reader: PointReader?
    private var load: TableLoad?

    init(for placeholder: Table, from origin: RestoreOrigin, in context: TableBackupContext) {
        self.placeholder = placeholder
        self.origin = origin
        self.context = context
    }

    /// Makes it end soon, and leave the placeholder to another task.
    func cancel() {
        guard !isCancelled else { return }
        isCancelled = true
        if let load { return load.cancel() }
        if let reader { reader.close {} } else { hasEnded = true }
    }

    func attempt() {
        guard !isCancelled else { return }
        attempts += 1
        isPausing = false
        context.openArchive(then: step { self.read($0.archive) })
    }

    private func read(_ archive: ArchiveReader) {
        guard archive.label.id == origin.archive else {
            return end(after: .archive(ArchiveFailure(.invalid, "the cluster has adopted another archive")))
        }
        let found = step { [self] (manifest: PointManifest) in
            // A place that has gone back gives the number to a later point.
            guard manifest.point.time <= origin.time else { return end(after: .archive(.lostPoint(origin.point))) }
            let opened = PointReader(manifest, in: archive, scratch: context.scratch)
            reader = opened
            opened.prepare([PartSelection(.table(origin.tableID))], then: step { self.fill(from: $0[0]) })
        }
        archive.manifest(of: origin.point, then: found)
    }

    private func fill(from part: PartReader) {
        let id = placeholder.schema.id
        let begun = TableLoad(
            placeholder.definition, from: part, source: id, replacing: id, scheduler: context.scheduler,
            limits: context.limits.load
        ) { [node = context.node] draft, answer in
            node.perform(RestoreTask.request(for: draft, over: id)) { answer(ApplyDesk.answer(for: $0)) }
        }
        load = begun
        begun.run { result in
            if case .failure(let failure) = result { self.end(after: failure) } else { self.end(after: nil) }
        }
    }

    private static func request(for draft: ApplyRequest.TableDraft, over placeholder: UInt64) -> TableRequest {
        switch draft {
        case .lookUp(let table): .describe(table, withSizes: false)
        case .findSource(let table): .draft(.findSource(table: table))
        case .begin(let table): .draft(.begin(table))
        case .load(let name, let items): .draft(.loadPacked(name, items))
        case .install(let name, let count, _, _): .draft(.installOver(placeholder: placeholder, name, itemCount: count))
        case .discard(let name): .draft(.discard(name))
        }
    }

    private func step<Value>(_ next: @escaping (Value) -> Void) -> ArchiveCompletion<Value> {
        { [self] result in
            switch result {
            case .success(let value): if isCancelled { end(after: .cancelled) } else { next(value) }
            case .failure(let failure): end(after: .archive(failure))
            }
        }
    }

    private func end(after failure: TableLoad.Failure?) {
        load = nil
        reader.take()?.close {}
        switch isCancelled ? nil : failure {
        case .archive(let reason)?:
            context.note(reason)
            fail(because: reason.description, mayPass: [.unavailable, .inaccessible, .absent].contains(reason.kind))
        case .cluster(let reason)?:
            fail(because: reason.description, mayPass: reason.kind == .unavailable || reason.kind == .needsLoad)
        case .cancelled?, nil:
            hasEnded = true
        }
    }

    private func fail(because reason: String, mayPass: Bool) {
        if mayPass, attempts < context.limits.attempts {
            isPausing = true
            return context.scheduler.after(context.limits.attemptPause, then: attempt)
        }
        var failed = origin
        failed.failure = reason
        let request = TableRequest.changing(placeholder: placeholder) { [failed] (table) throws(TableError) in
            table = try table.with(origin: failed)
        }
        // If the reason cannot be stored, another task begins.
        context.node.perform(request) { _ in self.hasEnded = true }
    }
}
