import Coordinator
import NIOCore
import RedisCommands

/// A `SCAN`: one page of a listing, and the pattern that filters it.
struct Scan: Sendable {
    /// The size of a page without `COUNT`. It is ten times that of Redis, because each page asks all members.
    private static let standardCount = 100
    /// The low bits of a token that a cursor leaves out. The other 53 fit into a double and a signed integer, in which
    /// widespread clients keep it.
    private static let cursorShift = 11
    /// The maximum number of further pages to reach a token that a cursor can name.
    private static let continuationLimit = 64

    private(set) var request: ListRequest
    private var pattern: GlobPattern?
    /// The keys of the earlier pages of this reply.
    private var keys: [ByteBuffer] = []
    private var continuations = 0

    /// `SCAN cursor [MATCH pattern] [COUNT count] [TYPE type]`
    static func command(_ arguments: [ByteBuffer], options: RequestOptions) throws(CommandError) -> Command {
        let cursor = try token(ofCursor: arguments[1])
        var scan = Scan(request: ListRequest(cursor: cursor, limit: standardCount, options: options))
        scan.request.cursorShift = cursorShift
        var wantsStrings = true
        var rest = arguments.dropFirst(2)
        while let option = rest.popFirst() {
            guard let argument = rest.popFirst() else { throw .syntax }
            switch option.keyword {
            case "match":
                guard argument.readableBytes <= RequestLimits.keyBytes,
                    let pattern = GlobPattern(Array(buffer: argument))
                else {
                    throw CommandError(
                        "a pattern has at most \(RequestLimits.keyBytes) bytes, and at most "
                            + "\(GlobPattern.wildcardByteLimit) from its first wildcard on")
                }
                scan.pattern = pattern
                scan.request.prefix = ByteBuffer(bytes: pattern.prefix)
            case "count":
                guard let count = argument.decimal else { throw .notAnInteger }
                guard count > 0 else { throw .syntax }
                scan.request.limit = min(count, ListRequest.keyLimit)
            case "type":
                wantsStrings = argument.keyword == "string"
            default:
                throw .syntax
            }
        }
        return wantsStrings ? .query(.scan(scan)) : .reply(scan.reply(to: .success(KeyPage())))
    }

    /// Parses a cursor like Redis, for which an empty one is 0 and a negative one wraps around. One of more than 53
    /// bits is a whole token, as nodes of release 0.3 return it.
    private static func token(ofCursor argument: ByteBuffer) throws(CommandError) -> UInt64 {
        let text = argument.readableBytes == 0 ? "0" : argument.keyword
        let isNegative = text.hasPrefix("-") && text.utf8.dropFirst().first != UInt8(ascii: "+")
        guard let number = UInt64(text.dropFirst(isNegative ? 1 : 0)) else { throw CommandError("invalid cursor") }
        let cursor = isNegative ? 0 &- number : number
        return cursor.leadingZeroBitCount >= cursorShift ? cursor << cursorShift : cursor
    }

    /// Returns the scan that goes on from a page, if that has ended between two cursors; otherwise `nil`. This happens
    /// only if many keys have nearly the same token, or if one of them cannot be read.
    func continued(after response: ListResponse) -> Scan? {
        guard case .success(let page) = response, let next = page.next, next.trailingZeroBitCount < Self.cursorShift,
            continuations < Self.continuationLimit
        else { return nil }
        var scan = self
        scan.keys += page.keys
        scan.continuations += 1
        (scan.request.cursor, scan.request.limit) = (next, ListRequest.keyLimit)
        return scan
    }

    /// Returns whether matching a page may take milliseconds. Each byte of a key can cost a pass over the pattern.
    func isSlow(for response: ListResponse) -> Bool {
        guard pattern != nil, case .success(let page) = response else { return false }
        return (keys + page.keys).reduce(0) { $0 + $1.readableBytes } > 4 << 10
    }

    func reply(to response: ListResponse) -> Reply {
        switch response {
        case .success(let page):
            let next = page.next ?? 0
            guard next.trailingZeroBitCount >= Self.cursorShift else {
                return .error("ERR too many keys have nearly the same token for a cursor: list them with toystore keys")
            }
            let matches = (keys + page.keys).filter { pattern?.matches($0) ?? true }
            return .array([.string("\(next >> Self.cursorShift)"), .array(matches.map(Reply.bulk))])
        case .failure(let failure):
            return Reply(failure)
        }
    }
}
