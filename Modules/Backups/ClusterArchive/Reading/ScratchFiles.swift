import GroupSnapshots
import StateMachines

/// A bucket that remembers what is put into another, to remove it in the end.
final class ScratchFiles: Bucket {
    private let bucket: any Bucket
    private let scheduler: any Scheduler
    private var names: [String] = []
    private var uploads: Int = 0
    private var waiters: [() -> Void] = []
    private(set) var isClosed: Bool = false
    /// Whether a file could not be read back.
    private(set) var hasFailed: Bool = false

    init(in bucket: any Bucket, scheduler: any Scheduler) {
        self.bucket = bucket
        self.scheduler = scheduler
    }

    func put(_ bytes: ByteBuffer, as name: String, then next: @escaping ArchiveCompletion<Void>) {
        guard !isClosed else { return scheduler.complete(next, with: .failure(.closedReader)) }
        names.append(name)
        uploads += 1
        bucket.put(bytes, as: name) { [self] result in
            uploads -= 1
            for waiter in exchange(&waiters, with: []) { close(then: waiter) }
            next(result)
        }
    }

    func get(_ name: String, range: Range<Int>?, then next: @escaping ArchiveCompletion<ByteBuffer?>) {
        bucket.get(name, range: range) { result in
            if (try? result.get()) == nil { self.hasFailed = true }
            guard case .success(nil) = result else { return next(result) }
            next(.failure(ArchiveFailure(.unavailable, "the temporary file \(name) was removed: try again")))
        }
    }

    func list(_ folder: String, after name: String?, then next: @escaping ArchiveCompletion<[BucketFile]>) {
        bucket.list(folder, after: name, then: next)
    }

    func delete(_ name: String, then next: @escaping ArchiveCompletion<Void>) { bucket.delete(name, then: next) }

    /// Refuses further files, waits for those under way, and removes all that can be removed.
    func close(then next: @escaping () -> Void) {
        isClosed = true
        guard uploads == 0 else { return waiters.append(next) }
        guard let name = names.popLast() else { return scheduler.after(.zero, then: next) }
        delete(name) { _ in self.close(then: next) }
    }
}
