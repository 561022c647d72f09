import ClusterClient
import Coordinator
import KeyQueries
import StateMachines

/// One run of `toystore watch`. It fails if the cluster cannot serve its start, and outlasts later failures of nodes.
struct WatchRun {
    /// The number of failures in a row from which they are worth a remark.
    private static let notableFailures: Int = 5
    /// A weaker read could miss a write from before the feed's cursor.
    private static let majority: RequestOptions = RequestOptions(read: .quorum, sloppy: false)

    private var request: ChangesRequest
    private let lines: KeyLines
    private let bulk: BulkClient
    private let console: Console
    /// The number of lines that are still wanted.
    private var left: Int
    /// The state of the single key that was printed last.
    private var printed: ReadResult?

    init(_ request: ChangesRequest, lines: KeyLines, count: Int, with bulk: BulkClient, on console: Console) {
        (self.request, self.lines, left, self.bulk, self.console) = (request, lines, count, bulk, console)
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
        }
        while left > 0, let reason = try await follow() {
            guard request.isExact else {
                throw CommandFailure(
                    .no,
                    "cannot \(purpose) without a gap, because \(reason). Discard what you know of these keys, and "
                        + "start again with --existing and without --cursor.")
            }
            try begin(at: try await restart())
        }
    }

    /// The cursor of now, and the state of a single key after that.
    private typealias Start = (cursor: ChangeCursor, read: ReadResult?)

    private static func start(of request: ChangesRequest, with client: ToystoreClient) async throws(ClientFailure)
        -> Start
    {
        var request: ChangesRequest = request
        request.cursor = nil
        let cursor: ChangeCursor
        do {
            cursor = try await client.perform(request).cursor
        } catch {
            switch error {
            case .failed(let failure): throw failure
            case .resync(let reason): throw .invalid(reason)
            }
        }
        return (cursor, request.isExact ? try await client.get(request.prefix, options: majority) : nil)
    }

    private func restart() async throws(CommandFailure) -> Start {
        var retries: FeedRetries = FeedRetries()
        do throws(ClientFailure) {
            while true {
                do throws(ClientFailure) {
                    return try await Self.start(of: request, with: bulk.client)
                } catch {
                    try await retries.pause(after: error)
                }
            }
        } catch {
            throw failure(error)
        }
    }

    private mutating func begin(at start: Start) throws(CommandFailure) {
        request.cursor = start.cursor
        if let read = start.read { try write(request.prefix, read, cursor: start.cursor) }
    }

    /// Prints the keys that exist. Only the last has a cursor, because a resumed watch would not list the others.
    private mutating func list() async throws(CommandFailure) {
        let range: RangeRequest = RangeRequest(
            prefix: request.prefix, includesValues: true, beginsFeed: true, options: RequestOptions(read: .quorum))
        var held: RangePage.Entry?
        let (bulk, console): (BulkClient, Console) = (bulk, console)
        try await bulk.forEachPage(from: range, on: console) { (page: RangePage) throws(CommandFailure) in
            request.cursor = page.changes
            for entry in page.entries {
                if let held, let read = held.read { try write(held.key, read, cursor: nil) }
                held = entry
            }
            return left > 0
        }
        if let held, let read = held.read { try write(held.key, read, cursor: request.cursor) }
    }

    /// Prints changes until there are enough. Returns the reason if the feed ends with a resync.
    private mutating func follow() async throws(CommandFailure) -> String? {
        let feed: ChangeSequence<ToystoreClient> = ChangeSequence(request, in: bulk.client) { [console] cause, count in
            if count == Self.notableFailures { console.remark("toystore: \(cause). The watch keeps trying.\n") }
        }
        var changes: ChangeSequence<ToystoreClient>.AsyncIterator = feed.makeAsyncIterator()
        while left > 0 {
            let change: KeyChange?
            do throws(FeedFailure) {
                change = try await changes.next(isolation: nil)
            } catch {
                switch error {
                case .resync(let reason): return reason
                case .failed(let cause): throw failure(cause)
                }
            }
            guard let change else { break }
            try write(change.key, change.read, cursor: change.cursor)
        }
        return nil
    }

    private mutating func write(_ key: ByteBuffer, _ read: ReadResult, cursor: ChangeCursor?) throws(CommandFailure) {
        guard left > 0, read != printed else { return }
        if request.isExact { printed = read }
        try console.write(lines.line(ofWatched: Key(bytes: key), read, cursor: cursor))
        left -= 1
    }

    private func failure(_ cause: ClientFailure) -> CommandFailure {
        CommandFailure(cause.status, "cannot \(purpose): \(cause). \(cause.advice)")
    }
}
