import Coordinator
import NIOCore
import RedisCommands

/// The commands that go through a whole listing. None of them sees or changes the keys of one instant.
enum Keyspace {
    /// The maximum number of pages that a search reads.
    static let pageLimit = 1024
    /// The maximum number of keys in the reply to `KEYS`.
    static let keyLimit = 100_000
    /// The maximum size of these keys, in bytes.
    static let keyByteLimit = 16 << 20

    /// `KEYS`
    static func keys(_ listing: Listing, after pages: [[ByteBuffer]] = [], count: Int = 0, bytes: Int = 0) -> Command {
        listing.page { page in
            let pages = pages + [page.keys]
            let (count, bytes) = (count + page.keys.count, page.keys.reduce(bytes) { $0 + $1.readableBytes })
            guard count <= keyLimit, bytes <= keyByteLimit else {
                return .reply(
                    Reply(.refused, "KEYS returns at most \(keyLimit) keys and \(keyByteLimit) bytes: use SCAN"))
            }
            guard let next = page.next else {
                return .reply(.array(pages.joined().map { .bulk(listing.name(of: $0)) }))
            }
            guard pages.count < pageLimit else { return tooManyRecords }
            return keys(listing.from(next, keeping: page.keys), after: pages, count: count, bytes: bytes)
        }
    }

    /// `RANDOMKEY`: one of the first keys after a random token, or after the beginning if there are none.
    static func randomKey(_ listing: Listing, near token: UInt64) -> Command {
        func search(from cursor: UInt64, pages: Int, hasWrapped: Bool) -> Command {
            guard pages < pageLimit else { return tooManyRecords }
            var part = listing.from(cursor)
            part.request.limit = pages == 0 ? 16 : ListRequest.keyLimit
            return part.page { page in
                guard page.keys.isEmpty else {
                    return .reply(.bulk(listing.name(of: page.keys[Int(token % UInt64(page.keys.count))])))
                }
                if hasWrapped, page.next ?? .max >= token { return .reply(.null) }
                return search(from: page.next ?? 0, pages: pages + 1, hasWrapped: hasWrapped || page.next == nil)
            }
        }
        return search(from: token, pages: 0, hasWrapped: false)
    }

    /// `FLUSHDB` and `FLUSHALL`: deletes the keys of each page before it lists the next.
    static func flush(_ listing: Listing, by deletion: Update) -> Command {
        var listing = listing
        // The values that a later write hides from Redis clients have to go too.
        listing.request.isOfLastWrites = false
        return listing.page { [listing] page in
            let rest = page.next.map { flush(listing.from($0), by: deletion) } ?? .reply(.ok)
            guard !page.keys.isEmpty else { return rest }
            var deletes = page.keys.map { KeyOperation(applying: deletion, to: $0) }
            // They have no order among themselves, even at a strict node.
            for index in deletes.indices { deletes[index].kind = .plainWrite }
            return .keys(deletes, .followed { _ in rest })
        }
    }

    private static var tooManyRecords: Command {
        .reply(Reply(.refused, "the cluster has too many keys to search them in one command: use SCAN"))
    }
}
