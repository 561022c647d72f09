import Coordinator
import KeyQueries
import StateMachines

/// The parameters that select keys: those of listings and of feeds.
struct ListingParameters {
    typealias Name = QueryParameters.Name

    /// How parameters were understood, if the client may have meant something else.
    private(set) var note: String?
    /// Whether the keys are listed in the order of their bytes, rather than that of their tokens.
    private(set) var isOrderedByKey: Bool = false
    private var range: RangeRequest = RangeRequest()
    /// The parameter `changes`.
    private var beginsFeed: Bool?
    /// The text of `after`, whose form depends on the order.
    private var after: String = ""
    private var cursor: ChangeCursor?
    /// The first parameter that only a listing in the order of the keys has.
    private var firstOfRange: Name?

    /// Parses and sets one parameter. The value of one that ``QueryParameters/Name/hasBytes`` is still percent-encoded.
    mutating func set(_ name: Name, to value: String) throws(Problem) {
        if Name.range.contains(name) { firstOfRange = firstOfRange ?? name }
        switch name {
        case .prefix:
            range.prefix = try bytes(name, value)
            if value.utf8.contains(UInt8(ascii: "*")) || range.prefix.readableBytesView.last == UInt8(ascii: "*") {
                add(note: "the * in prefix was read as an asterisk, because a prefix is not a pattern")
            }
        case .start: range.start = value.isEmpty ? nil : try bytes(name, value)
        case .end: range.end = value.isEmpty ? nil : try bytes(name, value)
        case .reverse: range.isReversed = try name.flag(value)
        case .values: range.includesValues = try name.flag(value)
        case .changes: beginsFeed = try name.flag(value)
        case .after: after = value
        case .cursor:
            cursor = try Self.cursor(value, named: name.rawValue)
            if cursor == nil { add(note: "the cursor is empty, so the feed starts now, without earlier changes") }
        case .order:
            guard value == "key" || value == "token" else {
                throw .invalid(name.rawValue, "must be key or token, not \(value)")
            }
            isOrderedByKey = value == "key"
        case .limit:
            guard let limit = Int(value), (1...ListRequest.keyLimit).contains(limit) else {
                throw .invalid(
                    name.rawValue, "must be a number of keys from 1 to \(ListRequest.keyLimit), not \(value)")
            }
            range.limit = limit
        default: preconditionFailure("\(name) does not select keys")
        }
    }

    /// Returns the request for a page in the order of the tokens.
    func listRequest(options: RequestOptions) throws(Problem) -> ListRequest {
        if let firstOfRange {
            throw .invalid(firstOfRange.rawValue, "only a listing in the order of the keys has this: add order=key")
        }
        guard let token = after.isEmpty ? 0 : UInt64(after) else { throw foreignCursor }
        return ListRequest(prefix: range.prefix, cursor: token, limit: range.limit, options: options)
    }

    /// Returns the request for a page in the order of the keys.
    func rangeRequest(options: RequestOptions) throws(Problem) -> RangeRequest {
        var request: RangeRequest = range
        request.options = options
        request.beginsFeed = beginsFeed ?? !options.readsLocally
        guard !request.beginsFeed || !options.readsLocally else {
            throw .invalid(Name.changes.rawValue, "a feed needs a majority of all owners: leave out this or r=local")
        }
        if !after.isEmpty {
            guard let cursor = RangeCursor(text: after) else { throw foreignCursor }
            request.after = cursor
        }
        if let flaw = request.flaw { throw Problem(flaw, isWrite: false) }
        return request
    }

    /// Returns the request for a page of a feed.
    func changesRequest(wait: Duration) -> ChangesRequest {
        ChangesRequest(prefix: range.prefix, cursor: cursor, wait: wait, limit: range.limit)
    }

    /// Parses the cursor of a feed, from a parameter or a header field. Returns `nil` if the text is empty.
    static func cursor(_ text: String, named name: String) throws(Problem) -> ChangeCursor? {
        guard !text.isEmpty else { return nil }
        guard let cursor = ChangeCursor(text: text) else {
            throw .invalid(name, "must be the cursor of a page of changes, or what a listing has in changes")
        }
        return cursor
    }

    private var foreignCursor: Problem {
        .invalid(Name.after.rawValue, "must be the cursor that the previous page has in next, not \(after)")
    }

    private mutating func bytes(_ name: Name, _ value: String) throws(Problem) -> ByteBuffer {
        guard let bytes = PercentEncoding.decode(value[...]), bytes.readableBytes <= RequestLimits.keyBytes else {
            throw .invalid(name.rawValue, "must be at most \(RequestLimits.keyBytes) bytes, percent-encoded")
        }
        // Encoders for forms write a space as +, and the page would be empty without any sign of the cause.
        if value.utf8.contains(UInt8(ascii: "+")) {
            add(note: "the + in \(name.rawValue) was read as a plus sign; write a space as %20, and a plus sign as %2B")
        }
        return bytes
    }

    private mutating func add(note text: String) {
        note = note.map { "\($0); \(text)" } ?? text
    }
}
