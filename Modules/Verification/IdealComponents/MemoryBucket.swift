import ClusterArchive
import GroupSnapshots
import StateMachines

/// A bucket in memory, for tests and the simulator.
package final class MemoryBucket: Bucket {
    package enum Call: Equatable, Sendable {
        case put(String)
        case get(String)
        case list(String)
        case delete(String)
    }

    package enum Fate: Sendable {
        case succeeds(after: Duration)
        /// The call fails as `unavailable`. It may take effect all the same, before that or later.
        case fails(after: Duration, effectAfter: Duration?)
    }

    /// The files, which several buckets can share, each with its own scheduler and faults.
    package final class Store {
        package var files: [String: ByteBuffer] = [:]
        /// The names that were put with other bytes than they had, which the port forbids.
        package fileprivate(set) var overwritten: [String] = []

        /// Says whether a lock keeps a file from being replaced or deleted.
        package var isLocked: (String) -> Bool = { _ in false }
        /// Whether each call is refused, as for wrong keys.
        package var refusesAll: Bool = false
        /// The kind of each refusal.
        package var refusal: ArchiveFailure.Kind = .inaccessible

        package init() {}

        fileprivate func refuses(_ call: Call) -> Bool {
            switch call {
            case .put(let name), .delete(let name): refusesAll || files[name] != nil && isLocked(name)
            case .get, .list: refusesAll
            }
        }
    }

    package let store: Store
    /// Decides what becomes of each call.
    package var fate: (Call) -> Fate = { _ in .succeeds(after: .zero) }
    /// The most files that a listing gives.
    package var pageSize: Int = 1000
    private let scheduler: any Scheduler

    package init(_ store: Store = Store(), scheduler: any Scheduler) {
        self.store = store
        self.scheduler = scheduler
    }

    package func put(_ bytes: ByteBuffer, as name: String, then next: @escaping ArchiveCompletion<Void>) {
        perform(.put(name), then: next) { [store] in
            if let old = store.files.updateValue(bytes, forKey: name), old != bytes { store.overwritten.append(name) }
        }
    }

    package func get(_ name: String, range: Range<Int>?, then next: @escaping ArchiveCompletion<ByteBuffer?>) {
        perform(.get(name), then: next) { [store] in
            guard let range, let bytes = store.files[name] else { return store.files[name] }
            return ByteBuffer(bytes.readableBytesView.dropFirst(range.lowerBound).prefix(range.count))
        }
    }

    package func list(_ folder: String, after name: String?, then next: @escaping ArchiveCompletion<[BucketFile]>) {
        perform(.list(folder), then: next) { [store, pageSize] in
            let prefix = folder + "/"
            let files = store.files.filter { $0.key.hasPrefix(prefix) && $0.key > name ?? "" }
            let page = files.sorted { $0.key < $1.key }.prefix(pageSize)
            return page.map { BucketFile(name: $0.key, byteCount: $0.value.readableBytes) }
        }
    }

    package func delete(_ name: String, then next: @escaping ArchiveCompletion<Void>) {
        perform(.delete(name), then: next) { [store] in store.files[name] = nil }
    }

    private func perform<Value>(
        _ call: Call, then next: @escaping ArchiveCompletion<Value>, effect: @escaping () -> Value
    ) {
        switch fate(call) {
        case .succeeds(let delay):
            scheduler.after(delay) { [store] in
                next(
                    store.refuses(call)
                        ? .failure(ArchiveFailure(store.refusal, "the bucket refuses \(call)")) : .success(effect()))
            }
        case .fails(let delay, let effectDelay):
            if let effectDelay { scheduler.after(effectDelay) { [store] in if !store.refuses(call) { _ = effect() } } }
            scheduler.after(delay) { next(.failure(ArchiveFailure(.unavailable, "the bucket has failed at \(call)"))) }
        }
    }
}
