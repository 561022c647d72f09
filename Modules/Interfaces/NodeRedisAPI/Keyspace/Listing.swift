import Coordinator
import NIOCore
import NodeGate
import RedisCommands
import StateMachines

/// A position in a listing of the cluster's keys, and which of them a command wants.
struct Listing: Sendable {
    /// The request for the next page.
    var request: ListRequest
    /// The database, or `nil` for all.
    let database: Database?
    /// The memory of the keys that the command keeps from earlier pages, in bytes.
    var keptByteCount = 0
    private var pattern: GlobPattern?

    init(of database: Database?, options: RequestOptions) {
        request = ListRequest(prefix: database?.prefix ?? ByteBuffer(), options: options)
        request.isOfLastWrites = true
        self.database = database
    }

    /// The keys that it may have, as the gate sees them.
    var keys: ClientOperation.Keys { .init(prefix: request.prefix, onlyInDatabaseZero: database == .zero) }

    /// Returns the listing of the keys whose names match a pattern.
    func matching(_ text: ByteBuffer) throws(CommandError) -> Listing {
        let pattern = try GlobPattern(argument: text)
        var listing = self
        listing.pattern = pattern
        let prefix = Array(buffer: database?.prefix ?? ByteBuffer()) + pattern.prefix
        listing.request.prefix = ByteBuffer(bytes: prefix.prefix(RequestLimits.keyBytes))
        return listing
    }

    /// Returns the listing from a token on, for a command that keeps some more keys meanwhile.
    func from(_ cursor: UInt64, keeping keys: [ByteBuffer] = []) -> Listing {
        var listing = self
        listing.keptByteCount = keys.reduce(keptByteCount) { $0 + MemoryLayout<Reply>.stride + $1.readableBytes }
        listing.request.cursor = cursor
        return listing
    }

    /// Returns the name by which the client knows a key.
    func name(of key: ByteBuffer) -> ByteBuffer { database?.name(of: key) ?? key }

    /// Returns a page with only the keys that are wanted.
    func select(from page: KeyPage) -> KeyPage {
        var page = page
        page.keys = page.keys.filter { key in
            (database == nil || Database.of(key) == database) && pattern?.matches(name(of: key)) ?? true
        }
        // A few slices would keep the whole answers of the members alive.
        page.keys = page.keys.map(\.detached)
        return page
    }

    /// Returns whether selecting may take milliseconds. Each byte of a key can cost a pass over the pattern.
    func isSlow(for page: KeyPage) -> Bool {
        pattern != nil && page.keys.reduce(0) { $0 + $1.readableBytes } > 4 << 10
    }

    /// Returns the round that lists the next page. If that fails, the command does.
    func page(then next: @escaping (KeyPage) -> Command) -> Command {
        let query = Command.Query.list(self) { response in
            switch response {
            case .success(let page): next(page)
            case .failure(let failure): .reply(Reply(failure))
            }
        }
        return .query(query)
    }
}
