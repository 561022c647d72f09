import NIOHTTP1

/// The head of a request: its request line, and the fields that this API uses, read in one pass.
///
/// The values of a repeated field are joined by commas, and blanks after a value are not part of it (RFC 9110, sections
/// 5.2 and 5.5).
struct RequestHead {
    let method: HTTPMethod
    let target: Target
    /// Whether the client speaks HTTP/1.0.
    let isOld: Bool

    private(set) var accept: String?
    private(set) var authorization: String?
    private(set) var connection: String?
    private(set) var contentEncoding: String?
    private(set) var contentLength: String?
    private(set) var contentRange: String?
    private(set) var contentType: String?
    private(set) var context: String?
    private(set) var expect: String?
    private(set) var host: String?
    private(set) var ifMatch: String?
    private(set) var ifNoneMatch: String?
    private(set) var lastEventID: String?
    private(set) var origin: String?
    private(set) var requestedMethod: String?
    private(set) var requestedPrivateNetwork: String?
    private(set) var traceParent: String?
    private(set) var traceState: String?
    private(set) var transferEncoding: String?
    private(set) var upgrade: String?
    /// Whether the request has a mark of browsers: `Sec-Fetch-Mode`, or a `User-Agent` that begins like theirs.
    private(set) var isFromBrowser: Bool = false
    /// A field that begins with `X-Toystore-` but is not known: usually a misspelled one.
    private(set) var unknownField: String?

    /// Those of requests, and those of responses, which some clients send back with the next request.
    private static let ownFields: [StaticString] = [
        "x-toystore-context", "x-toystore-written", "x-toystore-expires", "x-toystore-trace-id", "x-toystore-atomic",
    ]

    init(_ head: HTTPRequestHead) {
        method = head.method
        target = Target(head.uri)
        isOld = head.version.minor == 0
        for (name, value) in head.headers {
            read(name, value)
        }
    }

    private mutating func read(_ name: String, _ value: String) {
        func take(_ expected: StaticString, _ field: inout String?, keepingBlanks: Bool = false) {
            guard name.isField(expected) else { return }
            let hasBlanks: Bool = value.utf8.last == UInt8(ascii: " ") || value.utf8.last == UInt8(ascii: "\t")
            let value: String = hasBlanks && !keepingBlanks ? String(value.trimmed) : value
            field = field.map { "\($0), \(value)" } ?? value
        }
        switch name.utf8.count {
        case 4: take("host", &host)
        case 6:
            take("accept", &accept)
            take("expect", &expect)
            take("origin", &origin)
        case 7: take("upgrade", &upgrade)
        case 8: take("if-match", &ifMatch)
        case 10:
            take("connection", &connection, keepingBlanks: true)
            if name.isField("user-agent"), value.utf8.starts(with: "Mozilla/".utf8) { isFromBrowser = true }
            take("tracestate", &traceState)
        case 11: take("traceparent", &traceParent)
        case 12: take("content-type", &contentType)
        case 13:
            take("authorization", &authorization)
            take("content-range", &contentRange)
            take("if-none-match", &ifNoneMatch)
            take("last-event-id", &lastEventID)
        case 14:
            take("content-length", &contentLength)
            if name.isField("sec-fetch-mode") { isFromBrowser = true }
        case 16:
            take("content-encoding", &contentEncoding)
            // Not in any standard, but NIO's decoder treats it like Connection, so this has to as well.
            take("proxy-connection", &connection, keepingBlanks: true)
        case 17: take("transfer-encoding", &transferEncoding)
        case 18: take("x-toystore-context", &context)
        case 29: take("access-control-request-method", &requestedMethod)
        case 38: take("access-control-request-private-network", &requestedPrivateNetwork)
        default: break
        }
        if name.utf8.count >= 11, name.prefix(11).isField("x-toystore-"), !Self.ownFields.contains(where: name.isField)
        {
            unknownField = name
        }
    }

    /// Whether the client waits for `100 Continue` before it sends the body.
    var expectsContinue: Bool { !isOld && expect?.lowercased() == "100-continue" }

    /// Whether the client wants the connection to stay open after the response (RFC 9112, section 9.3).
    var isKeptAlive: Bool {
        guard let connection else { return !isOld }
        let options = connection.split(separator: ",").map { $0.trimmed.lowercased() }
        return !options.contains("close") && (!isOld || options.contains("keep-alive"))
    }

    /// A client's offer to switch to another protocol.
    enum Offer {
        case nothing
        /// Another protocol, such as HTTP/2 or WebSocket. It is ignored (RFC 9110, section 7.8), but
        /// the decoder stops after it.
        case upgrade
        /// Fields that may or may not have stopped the decoder.
        case unclear
    }

    /// The offer as NIO's decoder reads it from `Connection` and `Upgrade`. Its rules for blanks
    /// differ from the standard's.
    var offer: Offer {
        if method == .CONNECT { return .unclear }
        guard let upgrade, let connection else { return .nothing }
        let options = connection.utf8.split(separator: UInt8(ascii: ",")).map { option in
            String(Substring(option.drop { $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: "\t") })).lowercased()
        }
        guard options.contains(where: { $0.hasPrefix("upgrade") }) else { return .nothing }
        let isClear = options.contains { $0.hasPrefix("upgrade") && $0.dropFirst(7).allSatisfy { $0 == " " } }
        return isClear && !upgrade.isEmpty ? .upgrade : .unclear
    }
}

extension StringProtocol {
    /// Returns whether this is the field name `expected`, which must be in lower case.
    fileprivate func isField(_ expected: StaticString) -> Bool {
        guard utf8.count == expected.utf8CodeUnitCount else { return false }
        var place = expected.utf8Start
        for byte in utf8 {
            // The cases of a letter differ only in this bit. It is set in "-" already, and turns no other character of
            // a name into one of these.
            guard byte | 0x20 == place.pointee else { return false }
            place += 1
        }
        return true
    }
}

extension StringProtocol {
    /// The text without the blanks that HTTP allows around values.
    var trimmed: SubSequence {
        var rest = self[...]
        while let first = rest.first, first == " " || first == "\t" { rest = rest.dropFirst() }
        while let last = rest.last, last == " " || last == "\t" { rest = rest.dropLast() }
        return rest
    }
}

/// The parts of a request's target.
struct Target: Equatable {
    let path: Substring
    let query: Substring?
    /// The host and port of a target in absolute form.
    let authority: Substring?

    /// Parses a target in origin form (`/path?query`) or absolute form (`http://host/path?query`), which a server must
    /// accept too (RFC 9112, section 3.2.2).
    init(_ target: String) {
        var rest = target[...]
        var authority: Substring?
        if target.utf8.first != UInt8(ascii: "/"), let scheme = target.firstRange(of: "://") {
            let named = target[scheme.upperBound...]
            let end = named.firstIndex { $0 == "/" || $0 == "?" } ?? named.endIndex
            authority = named[..<end]
            rest = end == named.endIndex ? "/" : named[end...]
        }
        self.authority = authority
        guard let mark = rest.utf8.firstIndex(of: UInt8(ascii: "?")) else {
            path = rest
            query = nil
            return
        }
        path = rest[..<mark]
        query = rest[rest.utf8.index(after: mark)...]
    }
}
