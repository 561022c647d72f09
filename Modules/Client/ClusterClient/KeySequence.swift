import Coordinator
import StateMachines

/// The keys of a store in the order of their tokens. It requests one page at a time, when that is needed.
///
/// ```swift
/// for try await key in store.keys(prefix: "cart/") {
///     print(String(buffer: key))
/// }
/// ```
///
/// It is not a snapshot: a key that is written or deleted meanwhile may or may not be listed. No key is listed twice.
public struct KeySequence<Store: KeyValueStore>: AsyncSequence, Sendable {
    /// A key.
    public typealias Element = ByteBuffer
    /// The failure of a page.
    public typealias Failure = ClientFailure

    let store: Store
    let request: ListRequest

    /// An iterator over the keys. It ends after a failure.
    public struct AsyncIterator: AsyncIteratorProtocol {
        let store: Store
        /// The request for the next page; `nil` after the last.
        var request: ListRequest?
        var keys: ArraySlice<ByteBuffer> = []

        /// Returns the next key, or `nil` after the last.
        public mutating func next(isolation: isolated (any Actor)?) async throws(ClientFailure) -> ByteBuffer? {
            while keys.isEmpty, var current = request.take() {
                let page = try await store.perform(current)
                keys = page.keys[...]
                guard let next = page.next else { break }
                current.cursor = next
                request = current
            }
            return keys.popFirst()
        }
    }

    /// Returns an iterator that begins with the first page.
    public func makeAsyncIterator() -> AsyncIterator {
        AsyncIterator(store: store, request: request)
    }
}

extension KeyValueStore {
    /// Returns the keys that have a value, and begin with a prefix.
    ///
    /// - Parameters:
    ///   - prefix: The bytes with which the keys begin. If there are few such keys, the members read no others.
    ///   - options: How many replicas of each partition must answer, and the time limit of each page.
    public func keys(prefix: ByteBuffer = ByteBuffer(), options: RequestOptions = RequestOptions()) -> KeySequence<Self>
    {
        KeySequence(store: self, request: ListRequest(prefix: prefix, options: options))
    }

    /// Returns the keys that have a value, and begin with the bytes of `prefix` in UTF-8.
    public func keys(prefix: String, options: RequestOptions = RequestOptions()) -> KeySequence<Self> {
        keys(prefix: ByteBuffer(string: prefix), options: options)
    }
}
