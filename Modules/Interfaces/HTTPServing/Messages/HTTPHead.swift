import NIOHTTP1

/// The head of a request. The server reads the fields that concern the connection and the framing of the body.
// A class, because a copy would count a reference for each field.
package final class HTTPHead {
    package let method: HTTPMethod
    package let target: Target
    /// All fields, as the client has sent them.
    package let fields: HTTPHeaders
    /// Whether the client speaks HTTP/1.0.
    let isOld: Bool

    package private(set) var host: String?
    package private(set) var contentLength: String?
    package private(set) var transferEncoding: String?
    private var connection: String?
    private var expect: String?
    private var upgrade: String?

    package init(_ head: HTTPRequestHead) {
        method = head.method
        target = Target(head.uri)
        fields = head.headers
        isOld = head.version.minor == 0
        head.headers.forEachLine { line in
            switch line.name.utf8.count {
            case 4: line.read("host", into: &host)
            case 6: line.read("expect", into: &expect)
            case 7: line.read("upgrade", into: &upgrade)
            case 10: line.read("connection", into: &connection, keepingBlanks: true)
            case 14: line.read("content-length", into: &contentLength)
            // Not in any standard, but NIO's decoder treats it like Connection, so this has to as well.
            case 16: line.read("proxy-connection", into: &connection, keepingBlanks: true)
            case 17: line.read("transfer-encoding", into: &transferEncoding)
            default: break
            }
        }
    }

    /// Whether the client waits for `100 Continue` before it sends the body.
    var expectsContinue: Bool { !isOld && expect?.lowercased() == "100-continue" }

    /// Whether the client wants the connection to stay open after the response (RFC 9112, section 9.3).
    var isKeptAlive: Bool {
        guard let connection else { return !isOld }
        let options = connection.parts(separatedBy: ",").map { $0.lowercased() }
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

    /// Rejects what HTTP forbids in any request.
    func check() throws(HTTPFault) {
        if let host {
            // Repeated fields are joined by commas, which no host contains.
            guard host.utf8.allSatisfy(Self.isAllowedInHost) else {
                throw .invalidField(name: "Host", rule: "must be one host with an optional port")
            }
        } else if !isOld {
            throw .invalidField(name: "Host", rule: "required in HTTP/1.1")
        }
        if let transferEncoding {
            guard !isOld else { throw .invalidField(name: "Transfer-Encoding", rule: "not allowed in HTTP/1.0") }
            guard transferEncoding.lowercased() == "chunked" else { throw .unknownCoding }
        }
        if let expect, !isOld, !expectsContinue { throw .unknownExpectation(expect) }
        guard method != .CONNECT else { throw .tunnel }
    }

    private static func isAllowedInHost(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "."), UInt8(ascii: "-"), UInt8(ascii: "_"),
            UInt8(ascii: ":"), UInt8(ascii: "["), UInt8(ascii: "]"), UInt8(ascii: "%"), UInt8(ascii: "~"):
            true
        default: false
        }
    }

    /// Returns the declared length of the body. One over the limit is rejected before any of the body is read.
    func bodyLength(limit: Int) throws(HTTPFault) -> Int? {
        guard let contentLength else { return nil }
        guard let length = Int(contentLength), length >= 0 else {
            throw .invalidField(name: "Content-Length", rule: "must be a number of bytes")
        }
        guard length <= limit else { throw .bodyTooLarge(limit: limit) }
        return length
    }

    /// Returns whether an unread body may be too long to skip.
    func mayHaveLongBody(limit: Int) -> Bool {
        // After `Expect: 100-continue` a client may send its body or not: what follows could be a body or a request.
        expectsContinue || transferEncoding != nil || contentLength.flatMap { Int($0) } ?? 0 > limit
    }
}
