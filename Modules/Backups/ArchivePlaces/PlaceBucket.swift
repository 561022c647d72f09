import ClusterArchive
import StateMachines

/// A real bucket. It checks each call, limits its time, and completes it on the loop, on which it must also be made.
package final class PlaceBucket: Bucket, Sendable {
    package static let timeout: Duration = .seconds(120)

    private let store: any FileStore
    private let place: String
    private let access: ArchivePlace.Access
    private let loop: JobLoop
    private let timeout: Duration

    init(_ store: any FileStore, at place: String, for access: ArchivePlace.Access, on loop: JobLoop, timeout: Duration)
    {
        self.store = store
        self.place = place
        self.access = access
        self.loop = loop
        self.timeout = timeout
    }

    package func put(_ bytes: ByteBuffer, as name: String, then next: @escaping ArchiveCompletion<Void>) {
        perform(.writing, name, then: next) { [store] in
            guard bytes.readableBytes <= FileRules.byteLimit else { throw FileRules.tooLarge(name) }
            try await store.put(bytes, as: name)
        }
    }

    package func get(_ name: String, range: Range<Int>?, then next: @escaping ArchiveCompletion<ByteBuffer?>) {
        perform(.reading, name, then: next) { [store] in try await store.get(name, range: range) }
    }

    package func list(_ folder: String, after name: String?, then next: @escaping ArchiveCompletion<[BucketFile]>) {
        perform(.reading, folder, then: next) { [store] in try await store.list(folder, after: name) }
    }

    package func delete(_ name: String, then next: @escaping ArchiveCompletion<Void>) {
        perform(.writing, name, then: next) { [store] in try await store.delete(name) }
    }

    private func perform<Value: Sendable>(
        _ need: ArchivePlace.Access, _ name: String, then next: @escaping ArchiveCompletion<Value>,
        _ work: @escaping @Sendable () async throws -> Value
    ) {
        loop.call({ await self.outcome(of: work, need, name) }, then: next)
    }

    private func outcome<Value: Sendable>(
        of work: @escaping @Sendable () async throws -> Value, _ need: ArchivePlace.Access, _ name: String
    ) async -> Result<Value, ArchiveFailure> {
        guard FileRules.isName(name) else {
            return .failure(ArchiveFailure(.invalid, "\(name.debugDescription) is not a name in an archive"))
        }
        guard need == .reading || access == .writing else {
            return .failure(ArchiveFailure(.invalid, "\(place) is open only for reading"))
        }
        do {
            return .success(try await Timeout(duration: timeout).limit(work))
        } catch {
            return .failure(error as? ArchiveFailure ?? ArchiveFailure(.unavailable, "cannot use \(place): \(error)"))
        }
    }
}
