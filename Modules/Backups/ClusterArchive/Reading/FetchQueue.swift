import DequeModule
import GroupSnapshots
import StateMachines

/// Reads of a bucket that are made ahead, and whose results are taken in order.
final class FetchQueue {
    private final class Fetch {
        let byteCount: Int
        var result: Result<ByteBuffer, ArchiveFailure>?
        var waiter: ArchiveCompletion<ByteBuffer>?

        init(byteCount: Int) { self.byteCount = byteCount }
    }

    private let source: FileSource
    private var waiting: Deque<(name: String, range: Range<Int>?)> = []
    private var started: Deque<Fetch> = []

    init(_ source: FileSource) { self.source = source }

    func add(_ name: String, range: Range<Int>? = nil) {
        waiting.append((name, range))
        prefetch()
    }

    /// Gives the result of the oldest read, which has to exist.
    func take(then next: @escaping ArchiveCompletion<ByteBuffer>) {
        if started.isEmpty { startNext() }
        let fetch = started.removeFirst()
        if let result = fetch.result { source.scheduler.complete(next, with: result) } else { fetch.waiter = next }
        prefetch()
    }

    private func prefetch() {
        while !waiting.isEmpty, started.count < source.limits.prefetches,
            started.reduce(0, { $0 + $1.byteCount }) < source.limits.prefetchBytes
        {
            startNext()
        }
    }

    private func startNext() {
        let read = waiting.removeFirst()
        let fetch = Fetch(byteCount: read.range?.count ?? 0)
        started.append(fetch)
        source.bucket.getExisting(read.name, range: read.range) { result in
            if let waiter = fetch.waiter { waiter(result) } else { fetch.result = result }
        }
    }
}
