import GroupSnapshots
import StateMachines

/// A bucket that repeats a call a few times while another is unavailable.
package final class RetryingBucket: Bucket {
    /// Whether the last attempt has failed.
    private(set) var isFailing: Bool = false
    private let bucket: any Bucket
    private let scheduler: any Scheduler
    private let limits: ArchiveFileLimits

    package init(_ bucket: any Bucket, scheduler: any Scheduler, limits: ArchiveFileLimits) {
        self.bucket = bucket
        self.scheduler = scheduler
        self.limits = limits
    }

    package func put(_ bytes: ByteBuffer, as name: String, then next: @escaping ArchiveCompletion<Void>) {
        let stored: ArchiveCompletion<Void> = { [self] result in
            guard case .failure(let failure) = result, failure.kind == .inaccessible else { return next(result) }
            // A locked bucket refuses the repetition of a put whose answer was lost.
            bucket.get(name, range: nil) { found in
                self.isFailing = found != .success(bytes)
                next(self.isFailing ? result : .success(()))
            }
        }
        attempt(then: stored) { self.bucket.put(bytes, as: name, then: $0) }
    }

    package func get(_ name: String, range: Range<Int>?, then next: @escaping ArchiveCompletion<ByteBuffer?>) {
        attempt(then: next) { self.bucket.get(name, range: range, then: $0) }
    }

    package func list(_ folder: String, after name: String?, then next: @escaping ArchiveCompletion<[BucketFile]>) {
        attempt(then: next) { self.bucket.list(folder, after: name, then: $0) }
    }

    /// A file that is locked says nothing about the bucket.
    package func delete(_ name: String, then next: @escaping ArchiveCompletion<Void>) {
        let deleted: ArchiveCompletion<Void> = { result in
            if case .failure(let failure) = result, failure.kind == .inaccessible { self.isFailing = false }
            next(result)
        }
        attempt(then: deleted) { self.bucket.delete(name, then: $0) }
    }

    private func attempt<Value>(
        retries: Int = 0, then next: @escaping ArchiveCompletion<Value>,
        _ call: @escaping (@escaping ArchiveCompletion<Value>) -> Void
    ) {
        call { [self] result in
            if case .failure = result { isFailing = true } else { isFailing = false }
            guard case .failure(let failure) = result, failure.kind == .unavailable, retries < limits.retries else {
                return next(result)
            }
            scheduler.after(limits.retryDelay * (1 << retries)) { self.attempt(retries: retries + 1, then: next, call) }
        }
    }
}
