import KeyQueries
import StateMachines

/// The latest state of a key that has changed, and the place in its feed.
public struct KeyChange: Sendable, Equatable {
    /// The key.
    public let key: ByteBuffer
    /// Its values, each with its expiry, and its context. A deleted key has no values.
    public let read: ReadResult
    /// The cursor from which to resume once this change has been handled. Nothing is missed, but this change and some
    /// before it may come again.
    public let cursor: ChangeCursor
}

/// The changes of the keys with a prefix, as they happen.
///
/// ```swift
/// for try await change in store.changes(prefix: "cart/") {
///     print(String(buffer: change.key), change.read.latest?.text ?? "deleted")
/// }
/// ```
///
/// The latest state of each changed key comes at least once, in no order across keys. States in between may be left
/// out, and an expiry is not a change.
///
/// It outlasts failures of nodes and of the network. It ends only with ``FeedFailure/resync(_:)``, or with
/// ``FeedFailure/failed(_:)`` if the task is cancelled, the request is denied or invalid, or the store is closed.
public struct ChangeSequence<Store: KeyValueStore>: AsyncSequence, Sendable {
    /// A change.
    public typealias Element = KeyChange
    /// Why the feed has ended.
    public typealias Failure = FeedFailure

    private let store: Store
    private let request: ChangesRequest

    /// Creates the feed that begins with a request, whose wait does not matter.
    package init(_ request: ChangesRequest, in store: Store) {
        (self.store, self.request) = (store, request)
    }

    /// An iterator over the changes. It ends after a failure.
    public struct AsyncIterator: AsyncIteratorProtocol {
        let store: Store
        /// The request for the next page; `nil` after a failure.
        var request: ChangesRequest?
        var changes: ArraySlice<KeyChange> = []

        /// Waits for the next change.
        public mutating func next(isolation: isolated (any Actor)?) async throws(FeedFailure) -> KeyChange? {
            while changes.isEmpty, var current = request.take() {
                // The first request does not wait. If it failed while waiting, the next one would begin later.
                current.wait = current.cursor == nil ? .zero : .seconds(20)
                current.isRepeated = true
                let earliestRepeat: ContinuousClock.Instant = .now + FeedRetries.shortestPause
                let page: ChangePage = try await Self.page(for: current, in: store)
                changes =
                    page.changes.enumerated().map { index, change in
                        let cursor: ChangeCursor? = index < page.changes.count - 1 ? current.cursor : nil
                        return KeyChange(key: change.key, read: change.read, cursor: cursor ?? page.cursor)
                    }[...]
                if changes.isEmpty, !page.hasMore, current.cursor != nil {
                    // A node may cut the wait short, and that must not make this a busy loop.
                    try? await Task.sleep(until: earliestRepeat)
                }
                current.cursor = page.cursor
                request = current
            }
            return changes.popFirst()
        }

        private static func page(for request: ChangesRequest, in store: Store) async throws(FeedFailure) -> ChangePage {
            var retries: FeedRetries = FeedRetries()
            while !Task.isCancelled {
                let failure: ClientFailure
                do throws(FeedFailure) {
                    return try await store.perform(request)
                } catch {
                    guard case .failed(let cause) = error else { throw error }
                    failure = cause
                }
                do throws(ClientFailure) {
                    try await retries.pause(after: failure)
                } catch {
                    throw .failed(error)
                }
            }
            throw .failed(.cancelled(isSent: false))
        }
    }

    /// Returns an iterator that begins at the cursor, or else with its first call of `next`.
    public func makeAsyncIterator() -> AsyncIterator {
        AsyncIterator(store: store, request: request)
    }
}

extension KeyValueStore {
    /// Refuses the request, because reads cannot tell which keys have changed.
    public func perform(_ request: ChangesRequest) async throws(FeedFailure) -> ChangePage {
        throw .failed(.invalid("\(Self.self) has no feeds: let its perform(_:) pass on a ChangesRequest"))
    }

    /// Returns the changes of the keys that begin with a prefix.
    ///
    /// - Parameters:
    ///   - prefix: The bytes with which the keys begin; empty for all keys.
    ///   - cursor: The cursor of a change, a page or a listing with the same prefix. Without one, the feed begins when
    ///     a node gets its first request, which is after the iteration has begun.
    public func changes(prefix: ByteBuffer, after cursor: ChangeCursor? = nil) -> ChangeSequence<Self> {
        ChangeSequence(ChangesRequest(prefix: prefix, cursor: cursor), in: self)
    }

    /// Returns the changes of the keys that begin with the bytes of `prefix` in UTF-8.
    public func changes(prefix: String, after cursor: ChangeCursor? = nil) -> ChangeSequence<Self> {
        changes(prefix: ByteBuffer(string: prefix), after: cursor)
    }
}
