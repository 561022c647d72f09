import CommandSupport

/// Reads items in DynamoDB's JSON, and holds only one at a time. The text is a sequence of objects of these kinds:
///
///     {"Item":{"id":{"S":"a"}}}                    a line of an export
///     {"Items":[{"id":{"S":"a"}}],"Count":1}       a page of a scan or a query
///     {"id":{"S":"a"}}                             an item by itself
///     {"T":[{"PutRequest":{"Item":{…}}}]}          a batch of writes, which it holds as a whole
///     {"defects":{"oneInstant":false,"gaps":0}}    the end of an export that is not whole
struct ItemReader {
    private enum Place {
        case betweenObjects
        case inObject(isAtStart: Bool)
        case inPage(count: Int)
    }

    /// With the items that wait to be written, such a one still fits into a frame.
    private static let byteLimit: Int = 8 << 20
    private static let unknownFieldLimit: Int = 16

    private var json: JSONStream
    private var place: Place = .betweenObjects
    /// The text of the current object's members, without the items of a page.
    private var fields: [UInt8] = []
    /// The number of these items; `nil` unless the object is a page.
    private var pageCount: Int?
    private var lacksItems: Bool = false
    /// The field with which the last page points to a further one.
    private var continuation: String?
    private var requests: WriteRequests = WriteRequests()
    /// The items of a batch that have not been returned yet.
    private var batch: ArraySlice<JSONSlice> = []

    /// The line in which the last item, or the flaw, begins.
    private(set) var line: Int = 0
    /// Whether each item so far was a line.
    private(set) var isLineByLine: Bool = true
    /// The fields beside `Item`, with the number of their lines.
    private(set) var unknownFields: [String: Int] = [:]
    private(set) var defects: ExportDefects?

    init(_ json: JSONStream) {
        self.json = json
    }

    /// Completes a sentence about a scan that lacks items; `nil` if there is no sign of that.
    var shortfall: String? {
        continuation.map {
            "is an incomplete scan: it ends with a \($0). Join all of its pages in one file, in their order, or "
                + "scan without --max-items, --limit and --no-paginate."
        } ?? (lacksItems ? "has fewer items than its Count says. Scan the table again." : nil)
    }

    /// Returns the next item, or `nil` at the end. Throws a ``LineFlaw``, or the error of the source.
    mutating func next() throws -> JSONSlice? {
        while true {
            switch place {
            case .betweenObjects:
                if let item = batch.popFirst() { return item }
                guard try json.hasMore() else { return nil }
                if json.line == line { isLineByLine = false }
                line = json.line
                try json.expect("{")
                fields = []
                pageCount = nil
                place = .inObject(isAtStart: true)
            case .inObject where try json.skip("}"):
                place = .betweenObjects
                if let item = try endObject() { return item }
            case .inObject(let isAtStart):
                if !isAtStart { try json.expect(",") }
                place = try readMember()
            case .inPage(let count) where try json.skip("]"):
                pageCount = count
                place = .inObject(isAtStart: false)
            case .inPage(let count):
                if count > 0 { try json.expect(",") }
                guard try json.hasMore() else { throw JSONStream.malformed }
                line = json.line
                place = .inPage(count: count + 1)
                return try json.value(limit: Self.byteLimit)
            }
        }
    }

    private mutating func readMember() throws -> Place {
        if pageCount != nil { line = json.line }
        let name = try json.value(limit: Self.byteLimit)
        try json.expect(":")
        if json.line != line { isLineByLine = false }
        if name.string == "Items", try json.skip("[") {
            isLineByLine = false
            return .inPage(count: 0)
        }
        if !fields.isEmpty { fields.append(UInt8(ascii: ",")) }
        fields += name.bytes + [UInt8(ascii: ":")]
        fields += try json.value(limit: Self.byteLimit - fields.count).bytes
        return .inObject(isAtStart: false)
    }

    /// Returns the item of the object that has ended, unless that is a page or a batch, or names defects.
    private mutating func endObject() throws(LineFlaw) -> JSONSlice? {
        if json.line != line { isLineByLine = false }
        let object = JSONSlice(bytes: ([UInt8(ascii: "{")] + fields + [UInt8(ascii: "}")])[...])
        guard let members = object.members else { throw JSONStream.malformed }
        let items = members.filter { $0.name == "Item" }
        if let pageCount, items.isEmpty {
            let before = continuation
            continuation = ["LastEvaluatedKey", "NextToken"].first { ![nil, JSONSlice("null")].contains(object[$0]) }
            // The AWS CLI cuts a page at a NextToken, and gives each piece the Count of the whole.
            let isCut = [before, continuation].contains("NextToken")
            if !isCut, let count = object["Count"]?.wholeNumber, count > pageCount { lacksItems = true }
            return nil
        }
        if items.isEmpty, let found = ExportDefects(line: object) {
            defects = found
            return nil
        }
        // An item by itself may have an attribute with the name Item, beside its key.
        let isWrapped = items.contains { members.count == 1 || ItemFormat.untypedAttribute(of: $0.value) == nil }
        if !isWrapped, ItemFormat.untypedAttribute(of: object) == nil { return object }
        if !isWrapped, let puts = try requests.items(in: object) {
            (batch, isLineByLine) = (puts[...], false)
            return nil
        }
        guard items.count == 1 else { throw ItemFormat.flaw(ofObjectWith: Set(members.map(\.name))) }
        for (name, _) in members where name != "Item" {
            let shown = String(name.unicodeScalars.prefix(64))
            guard unknownFields[shown] != nil || unknownFields.count < Self.unknownFieldLimit else { continue }
            unknownFields[shown, default: 0] += 1
        }
        // A copy, because a slice would keep the other fields in memory.
        return JSONSlice(bytes: Array(items[0].value.bytes)[...])
    }
}
