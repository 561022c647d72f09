import ClusterArchive
import GroupSnapshots
import StateMachines
import TableEngine
import TableItems

/// Fills a draft with the items of an archived table, and installs it. If it fails, it discards the draft.
package final class TableLoad {
    /// Sends a request to any node. A lost answer is the failure `unavailable`. It may complete before it returns.
    package typealias Send = (ApplyRequest.TableDraft, @escaping (ApplyAnswer) -> Void) -> Void

    package enum Failure: Error, Equatable, Sendable {
        case archive(ArchiveFailure)
        case cluster(ApplyFailure)
        case cancelled
    }

    package struct Limits: Sendable {
        /// The number of loads in flight. Sorted items go to one shard at a time, which would idle between two.
        package var loads: Int = 4
        /// The size of a load. One more item may exceed it.
        package var loadBytes: Int = 512 << 10
        package var loadItems: Int = 2048
        package var bytesPerSecond: Int?
        /// How long a request is repeated while the cluster is unavailable.
        package var patience: Duration = .seconds(60)
        package var retryDelay: Duration = .milliseconds(500)

        package init() {}
    }

    /// The number of items that the cluster has acknowledged.
    package private(set) var itemCount: Int = 0
    /// Whether it has asked for the installation. If so, the table may be the new one even after a failure.
    package private(set) var mayBeInstalled: Bool = false
    private let table: Table
    private let reader: PartReader
    private let source: UInt64
    private let replaced: UInt64?
    private let scheduler: any Scheduler
    private let limits: Limits
    private let send: Send
    private var completion: ((Result<Int, Failure>) -> Void)?
    private var unsent: ArraySlice<ChangedRow> = []
    private var isReading: Bool = false
    private var hasReadAll: Bool = false
    private var loadsInFlight: Int = 0
    /// When the rate allows the next load.
    private var nextLoad: Instant = .zero
    private var failure: Failure?

    /// Creates the load of a table, which may only take the place of the one with the ID `replaced`.
    package init(
        _ table: Table, from reader: PartReader, source: UInt64, replacing replaced: UInt64?,
        scheduler: any Scheduler, limits: Limits = Limits(), send: @escaping Send
    ) {
        self.table = table
        self.reader = reader
        self.source = source
        self.replaced = replaced
        self.scheduler = scheduler
        self.limits = limits
        self.send = send
    }

    /// Reads the part from its start, and gives the number of items once no call is under way. Call it once.
    package func run(then next: @escaping (Result<Int, Failure>) -> Void) {
        completion = next
        reader.rewind()
        ask(.begin(table)) { [self] answer in
            guard case .begun(let id) = answer else { return finish(.failure(fail(by: answer))) }
            advance(DraftName(table: table.schema.name, id: id))
        }
    }

    /// Makes the load fail soon, unless its installation is under way and succeeds.
    package func cancel() { failure = failure ?? .cancelled }

    private func advance(_ draft: DraftName) {
        while failure == nil, loadsInFlight < limits.loads, !unsent.isEmpty { load(into: draft) }
        guard !isReading else { return }
        if failure == nil, unsent.isEmpty, !hasReadAll { return read(for: draft) }
        guard loadsInFlight == 0 else { return }
        if let failure { discard(draft, after: failure) } else { install(draft) }
    }

    private func read(for draft: DraftName) {
        isReading = true
        reader.read { [self] result in
            isReading = false
            switch result {
            case .success(let rows):
                unsent = rows[...]
                hasReadAll = rows.isEmpty
            case .failure(let reason):
                failure = failure ?? .archive(reason)
            }
            advance(draft)
        }
    }

    private func load(into draft: DraftName) {
        var items: [ByteBuffer] = []
        var byteCount = 0
        while items.count < limits.loadItems, byteCount < limits.loadBytes, let item = unsent.popFirst()?.value {
            items.append(item)
            byteCount += item.readableBytes
        }
        let start = max(nextLoad, scheduler.now)
        if let rate = limits.bytesPerSecond { nextLoad = start.advanced(by: .seconds(byteCount) / rate) }
        loadsInFlight += 1
        ask(.load(draft, items), after: scheduler.now.duration(to: start)) { [self, count = items.count] answer in
            loadsInFlight -= 1
            if answer == .done { itemCount += count } else { fail(by: answer) }
            advance(draft)
        }
    }

    private func install(_ draft: DraftName) {
        mayBeInstalled = true
        ask(.install(draft, itemCount: itemCount, source: source, replacing: replaced)) { [self] answer in
            if answer == .done { finish(.success(itemCount)) } else { discard(draft, after: fail(by: answer)) }
        }
    }

    /// Frees the space early. If that fails too, the draft runs out.
    private func discard(_ draft: DraftName, after failure: Failure) {
        ask(.discard(draft)) { _ in self.finish(.failure(failure)) }
    }

    /// Sends a request after the current call has returned. It repeats it only while the load can still succeed.
    private func ask(
        _ request: ApplyRequest.TableDraft, after delay: Duration = .zero, until deadline: Instant? = nil,
        then next: @escaping (ApplyAnswer) -> Void
    ) {
        let deadline = deadline ?? scheduler.now.advanced(by: delay + limits.patience)
        let answered: (ApplyAnswer) -> Void = { [self] answer in
            guard case .failed(let reason) = answer, reason.kind == .unavailable, failure == nil,
                scheduler.now < deadline
            else { return next(answer) }
            ask(request, after: limits.retryDelay, until: deadline, then: next)
        }
        scheduler.after(delay) { self.send(request, answered) }
    }

    /// Notes an unwanted answer, and returns the first failure.
    @discardableResult
    private func fail(by answer: ApplyAnswer) -> Failure {
        let reason: ApplyFailure = if case .failed(let reason) = answer { reason } else { .malformed }
        let first = failure ?? .cluster(reason)
        failure = first
        return first
    }

    private func finish(_ result: Result<Int, Failure>) {
        let next = completion.take()
        next?(result)
    }
}
