import Causality
import Coordinator
import KeyQueries
import StateMachines

/// A client that keeps a map of the keys with a prefix: it lists them, follows their feed, and lists them again when it
/// is told to. It does no I/O.
struct FeedConsumer {
    let prefix: ByteBuffer
    /// The last state of each key, including deleted ones. Only looked up, never iterated.
    private(set) var states: [ByteBuffer: Object] = [:]
    /// The next page of the listing, until that has ended.
    private(set) var listing: RangeRequest?
    private var cursor: ChangeCursor?

    init(prefix: ByteBuffer, isReversed: Bool = false) {
        self.prefix = prefix
        listing = RangeRequest(prefix: prefix, isReversed: isReversed, includesValues: true, beginsFeed: true)
    }

    /// Returns the next query. Its cursor goes through its text, as it does at a client.
    func query(limit: Int, wait: Duration) -> KeyQuery {
        guard var listing else {
            let cursor: ChangeCursor? = cursor.flatMap { ChangeCursor(text: $0.text) }
            return .changes(ChangesRequest(prefix: prefix, cursor: cursor, wait: wait, limit: limit))
        }
        (listing.limit, listing.after) = (limit, listing.after.flatMap { RangeCursor(text: $0.text) })
        return .range(listing)
    }

    mutating func receive(_ answer: QueryAnswer) {
        switch answer {
        case .range(let page):
            apply(page.entries)
            (listing, cursor) = (page.next == nil ? nil : listing, page.changes)
            listing?.after = page.next
        case .changes(let page):
            apply(page.changes)
            cursor = page.cursor
        case .resync:
            self = FeedConsumer(prefix: prefix)
        case .key, .failed:
            break
        }
    }

    mutating func apply(_ changes: some Sequence<KeyState>) {
        for change in changes { states[change.key] = change.object }
    }

    /// Returns the dots of the values that it has for a key at a time, in milliseconds since 1970.
    func values(of key: ByteBuffer, at time: UInt64) -> [Dot] { states[key]?.liveSiblings(at: time).map(\.dot) ?? [] }
}
