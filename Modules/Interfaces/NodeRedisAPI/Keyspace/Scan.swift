import Coordinator
import NIOCore
import RedisCommands

/// A `SCAN`: one page of a listing, up to a token that a cursor can name.
struct Scan {
    /// The size of a page without `COUNT`. It is ten times that of Redis, because each page asks all members.
    private static let standardCount = 100
    /// The low bits of a token that a cursor leaves out. The other 53 fit into a double and a signed integer, in which
    /// widespread clients keep it.
    private static let cursorShift = 11
    /// The maximum number of further pages to reach a token that a cursor can name.
    private static let continuationLimit = 64

    private var listing: Listing
    /// The type that the values must have, as `TYPE` names it.
    private var type: String?
    /// The keys of the earlier pages of this reply.
    private var keys: [ByteBuffer] = []
    private var continuations = 0

    /// `SCAN cursor [MATCH pattern] [COUNT count] [TYPE type]`
    init(_ arguments: [ByteBuffer], of all: Listing) throws(CommandError) {
        // Redis accepts any cursor of 64 bits. One of more than 53 counts as the last.
        let cursor: UInt64 = min(try arguments[1].cursor(), UInt64.max >> Self.cursorShift)
        listing = all.from(cursor << Self.cursorShift)
        (listing.request.limit, listing.request.cursorShift) = (Self.standardCount, Self.cursorShift)
        var rest = arguments.dropFirst(2)
        while let option = rest.popFirst() {
            guard let argument = rest.popFirst() else { throw .syntax }
            switch option.keyword {
            case "match":
                listing = try listing.matching(argument)
            case "count":
                let count = try argument.integer()
                guard count > 0 else { throw .syntax }
                listing.request.limit = min(count, ListRequest.keyLimit)
            case "type":
                type = argument.keyword
            default:
                throw .syntax
            }
        }
    }

    /// Returns the rounds of the scan.
    func command() -> Command {
        listing.page { page in
            let (keys, next) = (keys + page.keys, page.next ?? 0)
            guard next.trailingZeroBitCount < Self.cursorShift else { return finish(with: keys, before: next) }
            // The page has ended between two cursors: many keys have nearly the same token, or one cannot be read.
            guard continuations < Self.continuationLimit else {
                return .reply(
                    Reply(
                        .refused, "too many keys have nearly the same token for a cursor: list them with toystore keys")
                )
            }
            var scan = self
            (scan.keys, scan.continuations) = (keys, continuations + 1)
            scan.listing = listing.from(next, keeping: page.keys)
            scan.listing.request.limit = ListRequest.keyLimit
            return scan.command()
        }
    }

    private func finish(with keys: [ByteBuffer], before next: UInt64) -> Command {
        func reply(_ keys: [ByteBuffer]) -> Reply {
            .array([.string("\(next >> Self.cursorShift)"), .array(keys.map { .bulk(listing.name(of: $0)) })])
        }
        guard let type, !keys.isEmpty, let command = ValueCommand.named("type") else { return .reply(reply(keys)) }
        // A listing does not have the types.
        let name = ByteBuffer(string: command.name)
        let reads = keys.map {
            KeyOperation(reading: .command(command, [name, $0]), of: $0, options: listing.request.options)
        }
        return .keys(reads, .assembled { types in reply(zip(keys, types).filter { $1 == .status(type) }.map(\.0)) })
    }
}
