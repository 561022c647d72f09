import ClusterClient
import CommandSupport
import Coordinator
import KeyQueries
import StateMachines

/// One run of `toystore watch`. It fails if the cluster cannot serve its start, and outlasts later failures of nodes.
///
/// It alternates between a page of the feed and the reads that expiries need, so that a line never has an older state
/// than the one before.
struct WatchRun {
    /// A weaker read could miss a write from before the feed's cursor.
    private static let majority: RequestOptions = RequestOptions(read: .quorum, sloppy: false)
    private static let longestWait: Duration = .seconds(20)
    /// The least time between two pages without a change.
    private static let idlePause: Duration = .milliseconds(50)

    private var request: ChangesRequest
    private let lines: KeyLines
    private let bulk: BulkClient
    private let console: Console
    /// The number of lines that are still wanted.
    private var left: Int
    /// The state of the single key that was printed last.
    private var printed: ReadResult?
    /// `nil` if expiries are not wanted.
    private var expiries: ExpirySchedule?
    private var hasDroppedExpiry: Bool = false
    /// The rest of the listing that finds the expiries of keys that are not printed, and its failures in a row.
    private var survey: (request: RangeRequest, failures: Int)?

    init(
        _ request: ChangesRequest, lines: KeyLines, count: Int, expiries: ExpirySchedule?, with bulk: BulkClient,
        on console: Console
    ) {
        (self.request, self.lines, left, self.bulk, self.console) = (request, lines, count, bulk, console)
        self.expiries = expiries
    }

    private var purpose: String { "watch \(request.isExact ? "" : "the prefix ")\(Key(bytes: request.prefix).quoted)" }

    mutating func run(listsFirst: Bool) async throws(CommandFailure) {
        if listsFirst, !request.isExact {
            try await list()
        } else {
            // Also with a cursor, so that a wrong address is an error rather than an endless wait.
            let start: Start = try await bulk.attempt(to: purpose) { [request] (client) async throws(ClientFailure) in
                try await Self.start(of: request, with: client)
            }
            if request.cursor == nil { try begin(at: start) }
            if let read = start.read {
                schedule(request.prefix, read)
            } else if expiries != nil {
                survey = (listing(beginsFeed: false), 0)
            }
        }
        while left > 0, let reason = try await follow() {
            guard request.isExact else {
                throw CommandFailure(
                    .no,
                    "cannot \(purpose) without a gap, because \(reason). Discard what you know of these keys, and "
                        + "start again with --existing and without --cursor.")
            }
            let start: Start = try await bulk.persist(to: purpose, on: console) {
                [request] (client) async throws(ClientFailure) in
                try await Self.start(of: request, with: client)
            }
            try begin(at: start)
        }
    }

    // MARK: - The start

    /// The cursor of now, and the state of a single key after that.
    private typealias Start = (cursor: ChangeCursor, read: ReadResult?)

    private static func start(of request: ChangesRequest, with client: ToystoreClient) async throws(ClientFailure)
        -> Start
    {
        var request: ChangesRequest = request
        (request.cursor, request.wait) = (nil, .zero)
        switch try await step(request, with: client) {
        case .resync(let reason): throw .invalid(reason)
        case .page(let page):
            return (page.cursor, request.isExact ? try await client.get(request.prefix, options: majority) : nil)
        }
    }

    private mutating func begin(at start: Start) throws(CommandFailure) {
        request.cursor = start.cursor
        if let read = start.read { try write(request.prefix, read, cursor: start.cursor) }
    }

    private func listing(beginsFeed: Bool) -> RangeRequest {
        RangeRequest(
            prefix: request.prefix, includesValues: true, beginsFeed: beginsFeed, options: RequestOptions(read: .quorum)
        )
    }

    /// Prints the keys that exist. Only the last has a cursor, because a resumed watch would not list the others.
    private mutating func list() async throws(CommandFailure) {
        var held: RangePage.Entry?
        let (bulk, console, range): (BulkClient, Console, RangeRequest) = (bulk, console, listing(beginsFeed: true))
        try await bulk.forEachPage(from: range, on: console) { (page: RangePage) throws(CommandFailure) in
            request.cursor = page.changes
            for entry in page.entries where lines.lists(entry) {
                if let held, let read = held.read { try write(held.key, read, cursor: nil) }
                held = entry
            }
            return left > 0
        }
        if let held, let read = held.read { try write(held.key, read, cursor: request.cursor) }
    }

    // MARK: - Changes

    private enum Step {
        case page(ChangePage)
        case resync(String)
    }

    private static func step(_ request: ChangesRequest, with client: ToystoreClient) async throws(ClientFailure) -> Step
    {
        do throws(FeedFailure) {
            return .page(try await client.perform(request))
        } catch {
            switch error {
            case .failed(let failure): throw failure
            case .resync(let reason): return .resync(reason)
            }
        }
    }

    /// Prints changes until there are enough. Returns the reason if the feed ends with a resync.
    private mutating func follow() async throws(CommandFailure) -> String? {
        // The first page does not wait, because it tells the cluster's time.
        (request.wait, request.isRepeated) = (.zero, true)
        while left > 0 {
            let began: ContinuousClock.Instant = .now
            let step: Step = try await bulk.persist(to: purpose, on: console) {
                [request] (client) async throws(ClientFailure) in
                try await Self.step(request, with: client)
            }
            switch step {
            case .resync(let reason): return reason
            case .page(let page): try await handle(page, askedAt: began)
            }
        }
        return nil
    }

    private mutating func handle(_ page: ChangePage, askedAt began: ContinuousClock.Instant)
        async throws(CommandFailure)
    {
        let arrival: ContinuousClock.Instant = .now
        for (index, change) in page.changes.enumerated() {
            try write(change.key, change.read, cursor: index < page.changes.count - 1 ? request.cursor : page.cursor)
        }
        request.cursor = page.cursor
        guard left > 0 else { return }
        try await writeExpiries(at: page.time)
        await advanceSurvey()
        if page.changes.isEmpty, !page.hasMore, survey == nil {
            // A node may cut the wait short, and that must not make this a busy loop.
            try? await Task.sleep(until: began + Self.idlePause)
        }
        request.wait = survey.map { min(.seconds($0.failures), Self.longestWait) } ?? Self.longestWait
        if let earliest = expiries?.earliest {
            let due: Duration = .milliseconds(min(earliest - min(earliest, page.time), 1 << 30)) - (.now - arrival)
            request.wait = min(request.wait, max(due, .zero))
        }
    }

    private mutating func write(_ key: ByteBuffer, _ read: ReadResult, cursor: ChangeCursor?) throws(CommandFailure) {
        schedule(key, read)
        guard left > 0, read != printed else { return }
        if request.isExact { printed = read }
        try console.write(lines.line(ofWatched: Key(bytes: key), read, cursor: cursor))
        left -= 1
    }

    // MARK: - Expiries

    private func nextExpiry(of read: ReadResult) -> UInt64? { lines.values(of: read).compactMap(\.expiry).min() }

    private mutating func schedule(_ key: ByteBuffer, _ read: ReadResult) {
        let time: UInt64? = nextExpiry(of: read)
        guard expiries?.set(time, for: key) == false, !hasDroppedExpiry else { return }
        hasDroppedExpiry = true
        console.remark("toystore: too many keys expire, so not all expiries are printed. Watch a longer prefix.\n")
    }

    /// Prints the keys with a value that has expired. It reads them, because a renewal may be on its way in the feed.
    private mutating func writeExpiries(at time: UInt64) async throws(CommandFailure) {
        let due: [ExpirySchedule.Entry] = expiries?.takeDue(at: time, limit: min(left, ListRequest.keyLimit)) ?? []
        var reads: [(entry: ExpirySchedule.Entry, read: ReadResult)] = []
        try await bulk.forEach(due) { [bulk, console, purpose] (entry) async throws(CommandFailure) in
            let read: ReadResult = try await bulk.persist(to: purpose, on: console) {
                (client) async throws(ClientFailure) in
                try await client.get(entry.key, options: Self.majority)
            }
            return (entry: entry, read: read)
        } collect: { (result) throws(CommandFailure) in
            reads.append(result)
        }
        for (entry, read) in reads.sorted(by: { $0.entry < $1.entry }) {
            if nextExpiry(of: read) == entry.time {
                // The node of the read is a moment behind that of the feed.
                schedule(entry.key, read)
            } else {
                try write(entry.key, read, cursor: request.cursor)
            }
        }
    }

    /// Reads one page of the survey. A failure does not hold up the feed.
    private mutating func advanceSurvey() async {
        guard var (range, failures) = survey else { return }
        do throws(ClientFailure) {
            let page: RangePage = try await bulk.client.perform(range)
            for entry in page.entries {
                if let read = entry.read { schedule(entry.key, read) }
            }
            range.after = page.next
            survey = page.next == nil ? nil : (range, 0)
        } catch {
            failures += 1
            survey = (range, failures)
            guard failures == BulkClient.notableFailures else { return }
            console.remark("toystore: cannot list the keys to learn when they expire: \(error). It keeps trying.\n")
        }
    }
}
