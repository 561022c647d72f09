import NIOHTTP1

extension RequestHead {
    /// Rejects what HTTP forbids in any request.
    func check() throws(Problem) {
        if let host {
            // Repeated fields are joined by commas, which no host contains.
            guard host.utf8.allSatisfy(Self.isAllowedInHost) else {
                throw .invalid("Host", "must be one host with an optional port")
            }
        } else if !isOld {
            throw .invalid("Host", "required in HTTP/1.1")
        }
        if let transferEncoding {
            guard !isOld else { throw .invalid("Transfer-Encoding", "not allowed in HTTP/1.0") }
            guard transferEncoding.lowercased() == "chunked" else {
                throw Problem(
                    .notImplemented, "unknown-coding", "the only supported transfer coding is chunked")
            }
        }
        if let expect, !isOld, !expectsContinue {
            throw Problem(
                .expectationFailed, "unknown-expectation",
                "the only supported expectation is 100-continue, not \(expect)")
        }
        guard method != .CONNECT else { throw .methodNotAllowed([.GET, .HEAD, .PUT, .DELETE, .POST, .OPTIONS]) }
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
    func bodyLength(limit: Int) throws(Problem) -> Int? {
        guard let contentLength else { return nil }
        guard let length = Int(contentLength), length >= 0 else {
            throw .invalid("Content-Length", "must be a number of bytes")
        }
        guard length <= limit else { throw .tooLarge("the body", limit: limit) }
        return length
    }

    /// Returns whether an unread body may be too long to skip.
    func mayHaveLongBody(limit: Int) -> Bool {
        // After `Expect: 100-continue` a client may send its body or not: what follows could be a body or a request.
        expectsContinue || transferEncoding != nil || contentLength.flatMap { Int($0) } ?? 0 > limit
    }
}
