import AccessControl
import Coordinator
import KeyQueries
import NodeGate
import StateMachines

/// Lists a page of a database of the shared port, in order. It jumps over the rest of each folder that it meets, so a
/// folder costs at most one query, however many keys it has.
struct SharedDatabaseWalk {
    private static let queryLimit: Int = 32
    /// The length of a query after one that has ended in a folder, because a further folder is likely.
    private static let probeLength: Int = 8

    private let request: DatabaseRequest
    private let client: RequestContext
    private let scope: KeyScope
    /// The stored keys that are still ahead; `nil` if there are none.
    private var rest: KeyRange?
    private var page: DatabaseListing = DatabaseListing()

    init(_ request: DatabaseRequest, by client: RequestContext) {
        (self.request, self.client) = (request, client)
        scope = KeyScope(prefix: Self.stored(request.prefix, in: request.database), onlyInDatabaseZero: true)
        rest = KeyRange(prefix: scope.prefix)
    }

    /// The prefixes within that of the request which the client may list, in ascending order.
    var grantedPrefixes: [ByteBuffer] {
        guard case .token(let token) = client.principal,
            !token.record.grants.allowsReading(all: KeyScope(prefix: scope.prefix))
        else { return [scope.prefix] }
        let granted: [KeyScope] = token.record.grants.read.filter { $0.atomicDatabase == nil && scope.contains($0) }
        // An ordered query has a plain prefix, and the empty one would include the other databases.
        return granted.flatMap { grant in
            guard grant.omitsOtherDatabases else { return [grant.prefix] }
            return grant.prefix.readableBytes == 0 ? (0..<UInt8.max).map { ByteBuffer(integer: $0) } : []
        }.sorted { $0.precedes($1) }.reduce(into: []) { outermost, prefix in
            if outermost.last.map(prefix.begins) != true { outermost.append(prefix) }
        }
    }

    consuming func listing(at gate: Gate) async throws -> DatabaseListing {
        try skipEarlierPages()
        var prefixes: [ByteBuffer] = request.flags.contains(.granted) ? grantedPrefixes : []
        // Without any grant, the gate refuses the query.
        if prefixes.isEmpty { prefixes = [scope.prefix] }
        page.partial = prefixes != [scope.prefix]
        var (queryCount, length): (Int, Int) = (0, request.limit)
        for prefix in request.isReversed ? prefixes.reversed() : prefixes {
            while let range = part(within: prefix) {
                guard queryCount < Self.queryLimit, page.keys.count < request.limit else {
                    page.next = Base64.url.encode(request.isReversed ? range.end ?? ByteBuffer() : range.start)
                    return page
                }
                let query: RangeRequest = RangeRequest(
                    prefix: prefix, start: range.start, end: range.end, isReversed: request.isReversed,
                    includesValues: true,
                    beginsFeed: queryCount == 0 && !page.partial && request.flags.contains(.changes),
                    limit: min(length, request.limit - page.keys.count))
                let answer: QueryAnswer = try await gate.answer(to: KeyQuery.range(query), in: client)
                guard case .range(let found) = answer else { throw Problem(answer) }
                let countBefore: Int = page.keys.count
                add(found)
                if let last = found.next?.key { skip(key: last) } else { skip(prefix: prefix) }
                length = page.keys.count - countBefore < found.entries.count ? Self.probeLength : request.limit
                queryCount += 1
            }
        }
        return page
    }

    private static func stored(_ name: ByteBuffer, in database: DatabaseName) -> ByteBuffer {
        var key: ByteBuffer = database.storedPrefix
        key.writeImmutableBuffer(name)
        return key
    }

    private mutating func skipEarlierPages() throws(Problem) {
        if let after = request[.after] {
            skip(key: Self.stored(after, in: request.database))
            if let folder = request.folder(of: after) { skip(prefix: Self.stored(folder, in: request.database)) }
        }
        guard let cursor = request.cursor else { return }
        guard let bound = Base64.url.decode(cursor), (1...RequestLimits.keyBytes).contains(bound.readableBytes) else {
            throw .foreignDatabaseCursor
        }
        rest = request.isReversed ? rest?.before(bound) : rest?.from(bound)
    }

    /// Returns what is ahead of the keys with a prefix, unless that is nothing.
    private func part(within prefix: ByteBuffer) -> KeyRange? {
        guard var range = rest?.from(prefix) else { return nil }
        if let end = KeyRange(prefix: prefix).end { range = range.before(end) }
        return range.contains(range.start) ? range : nil
    }

    private mutating func add(_ found: ListedRange) {
        page.changes = page.changes ?? found.changes?.text
        page.missing = Set(page.missing + found.missing.map(\.name)).sorted()
        for state in found.entries where rest?.contains(state.key) == true {
            var name: ByteBuffer = state.key
            name.moveReaderIndex(forwardBy: request.database.storedPrefix.readableBytes)
            if !scope.contains(state.key), let other = KeyScope(prefix: state.key).database {
                skip(prefix: DatabaseName(number: other).storedPrefix)
            } else if let folder = request.folder(of: name) {
                page.keys.append(DatabaseListing.Entry(folder: folder))
                skip(prefix: Self.stored(folder, in: request.database))
            } else if let entry = DatabaseListing.Entry(name, of: state.object, at: found.time) {
                page.keys.append(entry)
            }
        }
    }

    private mutating func skip(key: ByteBuffer) {
        // The bound of a range cannot be longer than a key.
        guard key.readableBytes < RequestLimits.keyBytes else { return skip(prefix: key) }
        rest = rest?.after(key, isReversed: request.isReversed)
    }

    private mutating func skip(prefix: ByteBuffer) {
        rest = request.isReversed ? rest?.before(prefix) : KeyRange(prefix: prefix).end.flatMap { rest?.from($0) }
    }
}
