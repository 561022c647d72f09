import Coordinator
import Ring
import StateMachines

extension KeyQuery {
    private enum Tag: UInt8 {
        case range = 1
        case changes
    }

    /// Writes the query. A ``key(_:)`` has no encoding, so every decoder rejects it.
    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .range(let request):
            buffer.writeInteger(Tag.range.rawValue)
            buffer.writePrefixed(request.prefix)
            for bound in [request.start, request.end] { buffer.write(bound: bound) }
            for flag in [request.isReversed, request.includesValues, request.beginsFeed] { buffer.writeFlag(flag) }
            buffer.writeNumber(request.limit)
            buffer.write(optional: request.after) { $1.encode(into: &$0) }
            request.options.encode(into: &buffer)
        case .changes(let request):
            buffer.writeInteger(Tag.changes.rawValue)
            buffer.writePrefixed(request.prefix)
            buffer.write(optional: request.cursor) { $1.encode(into: &$0) }
            buffer.writeNumber(Int(request.wait.nanoseconds))
            buffer.writeNumber(request.limit)
            for flag in [request.isExact, request.isRepeated] { buffer.writeFlag(flag) }
        case .key:
            break
        }
    }

    /// Decodes a query that fills the buffer.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch Tag(rawValue: try buffer.decodeInteger("query")) {
        case .range:
            self = .range(
                try RangeRequest(
                    prefix: buffer.decodeBound(), start: buffer.decodeOptionalBound(),
                    end: buffer.decodeOptionalBound(),
                    isReversed: buffer.decodeFlag("direction"), includesValues: buffer.decodeFlag("values"),
                    beginsFeed: buffer.decodeFlag("feed"), limit: buffer.decodeNumber("limit"),
                    after: buffer.decodeOptional("cursor", RangeCursor.init(decoding:)),
                    options: RequestOptions(decoding: &buffer)))
        case .changes:
            var request: ChangesRequest = try ChangesRequest(
                prefix: buffer.decodeBound(), cursor: buffer.decodeOptional("cursor", ChangeCursor.init(decoding:)),
                wait: .nanoseconds(buffer.decodeNumber("wait")), limit: buffer.decodeNumber("limit"))
            (request.isExact, request.isRepeated) = (try buffer.decodeFlag("exact"), try buffer.decodeFlag("repeated"))
            self = .changes(request)
        case nil:
            throw .invalid("query")
        }
        try buffer.decodeExtensions("query")
    }
}

extension QueryAnswer {
    private enum Tag: UInt8 {
        case range = 1
        case changes, resync, failed
    }

    /// Writes the answer. A ``key(_:time:)`` has no encoding, so every decoder rejects it.
    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .range(let page):
            buffer.writeMultipleIntegers(Tag.range.rawValue, page.time)
            buffer.write(page.entries)
            buffer.write(optional: page.next) { $1.encode(into: &$0) }
            buffer.write(optional: page.changes) { $1.encode(into: &$0) }
            buffer.write(list: page.missing) { buffer, member in
                buffer.writeNodeID(member.id)
                buffer.writePrefixed(member.name)
            }
        case .changes(let page):
            buffer.writeInteger(Tag.changes.rawValue)
            page.cursor.encode(into: &buffer)
            buffer.writeInteger(page.time)
            buffer.writeFlag(page.hasMore)
            buffer.write(page.changes)
        case .resync(let reason):
            buffer.writeInteger(Tag.resync.rawValue)
            buffer.writePrefixed(reason)
        case .failed(let failure):
            buffer.writeInteger(Tag.failed.rawValue)
            failure.encode(into: &buffer)
        case .key:
            break
        }
    }

    /// Decodes an answer that fills the buffer; keys and values are slices of it.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch Tag(rawValue: try buffer.decodeInteger("answer")) {
        case .range:
            var page: ListedRange = ListedRange(time: try buffer.decodeInteger("time"))
            page.entries = try buffer.decodeStates()
            page.next = try buffer.decodeOptional("cursor", RangeCursor.init(decoding:))
            page.changes = try buffer.decodeOptional("cursor", ChangeCursor.init(decoding:))
            page.missing = try buffer.decodeList("missing members", limit: KeyPage.missingLimit) {
                (buffer) throws(DecodingFailure) in
                try MissingMember(
                    id: buffer.decodeNodeID("missing member"),
                    name: buffer.decodePrefixedString(limit: Member.nameByteLimit, "name of a missing member"))
            }
            self = .range(page)
        case .changes:
            var page: ListedChanges = ListedChanges(cursor: try ChangeCursor(decoding: &buffer))
            (page.time, page.hasMore) = (try buffer.decodeInteger("time"), try buffer.decodeFlag("more"))
            page.changes = try buffer.decodeStates()
            self = .changes(page)
        case .resync: self = .resync(try buffer.decodePrefixedString(limit: 1024, "reason"))
        case .failed: self = .failed(try RequestFailure(decoding: &buffer))
        case nil: throw .invalid("answer")
        }
        try buffer.decodeExtensions("answer")
    }
}
