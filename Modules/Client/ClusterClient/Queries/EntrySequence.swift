import Coordinator
import KeyQueries
import StateMachines

/// The keys of a range in the order of their bytes. It requests one page at a time, when that is needed.
///
/// ```swift
/// for try await entry in store.entries(prefix: "order/", from: "order/2026") {
///     print(String(buffer: entry.key), entry.read?.latest?.text ?? "")
/// }
/// ```
///
/// It is not a snapshot: a key that is written or deleted meanwhile may or may not be listed. No key is listed twice.
public struct EntrySequence<Store: KeyValueStore>: AsyncSequence, Sendable {
    /// A key, with its values if they were asked for.
    public typealias Element = RangePage.Entry
    /// The failure of a page.
    public typealias Failure = ClientFailure

    let store: Store
    let request: RangeRequest

    /// An iterator over the entries. It ends after a failure.
    public struct AsyncIterator: AsyncIteratorProtocol {
        let store: Store
        /// The request for the next page; `nil` after the last.
        var request: RangeRequest?
        var entries: ArraySlice<RangePage.Entry> = []

        /// Returns the next entry, or `nil` after the last.
        public mutating func next(isolation: isolated (any Actor)?) async throws(ClientFailure) -> RangePage.Entry? {
            while entries.isEmpty, var current = request.take() {
                let page: RangePage = try await store.perform(current)
                entries = page.entries[...]
                current.after = page.next
                if page.next != nil { request = current }
            }
            return entries.popFirst()
        }
    }

    /// Returns an iterator that begins with the first page.
    public func makeAsyncIterator() -> AsyncIterator {
        AsyncIterator(store: store, request: request)
    }
}

extension KeyValueStore {
    /// Refuses the request, because a listing in the order of the tokens cannot be sorted page by page.
    public func perform(_ request: RangeRequest) async throws(ClientFailure) -> RangePage {
        throw .invalid("\(Self.self) has no ordered listings: let its perform(_:) pass on a RangeRequest")
    }

    /// Returns the entries of a request's page and of all later ones. Its `limit` is the size of each page.
    public func entries(_ request: RangeRequest) -> EntrySequence<Self> {
        EntrySequence(store: self, request: request)
    }

    /// Returns the keys of a range with their values, in the order of the keys' bytes in UTF-8.
    ///
    /// - Parameters:
    ///   - prefix: The text with which the keys begin.
    ///   - start: The lowest key, in both directions.
    ///   - end: The key before which the range ends, in both directions.
    ///   - reversed: Whether the highest key comes first.
    ///   - options: How many replicas of each partition must answer, and the time limit of each page.
    public func entries(
        prefix: String, from start: String? = nil, to end: String? = nil, reversed: Bool = false,
        options: RequestOptions = RequestOptions()
    ) -> EntrySequence<Self> {
        entries(
            RangeRequest(
                prefix: ByteBuffer(string: prefix), start: start.map { ByteBuffer(string: $0) },
                end: end.map { ByteBuffer(string: $0) }, isReversed: reversed, includesValues: true, options: options))
    }
}
