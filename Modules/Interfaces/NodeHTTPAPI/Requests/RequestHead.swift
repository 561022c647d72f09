import HTTPServing
import NIOHTTP1

/// The head of a request: its request line, and the fields that this API uses, read in one pass.
// A class, because a copy would count a reference for each field.
final class RequestHead {
    let method: HTTPMethod
    let target: Target
    let host: String?
    let contentLength: String?
    let transferEncoding: String?

    private(set) var accept: String?
    private(set) var amazonTarget: String?
    private(set) var authorization: String?
    private(set) var contentEncoding: String?
    private(set) var contentRange: String?
    private(set) var contentType: String?
    private(set) var context: String?
    private(set) var ifMatch: String?
    private(set) var ifNoneMatch: String?
    private(set) var ifUnmodifiedSince: String?
    private(set) var lastEventID: String?
    private(set) var origin: String?
    private(set) var referrer: String?
    private(set) var requestedMethod: String?
    private(set) var requestedPrivateNetwork: String?
    private(set) var traceParent: String?
    private(set) var traceState: String?
    /// Whether the request has a mark of browsers: `Sec-Fetch-Mode`, or a `User-Agent` that begins like theirs.
    private(set) var isFromBrowser: Bool = false
    /// A field that begins with `X-Toystore-` but is not known: usually a misspelled one.
    private(set) var unknownField: String?

    /// Those of requests, and those of responses, which some clients send back with the next request.
    private static let ownFields: [StaticString] = [
        "x-toystore-context", "x-toystore-written", "x-toystore-expires", "x-toystore-trace-id", "x-toystore-atomic",
    ]

    init(_ head: HTTPHead) {
        (method, target) = (head.method, head.target)
        (host, contentLength, transferEncoding) = (head.host, head.contentLength, head.transferEncoding)
        head.fields.forEachLine { read($0) }
    }

    private func read(_ line: HeaderLine) {
        switch line.name.utf8.count {
        case 6:
            line.read("accept", into: &accept)
            line.read("origin", into: &origin)
        case 7: line.read("referer", into: &referrer)
        case 8: line.read("if-match", into: &ifMatch)
        case 10:
            if line.hasName("user-agent"), line.value.utf8.starts(with: "Mozilla/".utf8) { isFromBrowser = true }
            line.read("tracestate", into: &traceState)
        case 11: line.read("traceparent", into: &traceParent)
        case 12:
            line.read("content-type", into: &contentType)
            if method == .POST { line.read("x-amz-target", into: &amazonTarget) }
        case 13:
            line.read("authorization", into: &authorization)
            line.read("content-range", into: &contentRange)
            line.read("if-none-match", into: &ifNoneMatch)
            line.read("last-event-id", into: &lastEventID)
        case 14: if line.hasName("sec-fetch-mode") { isFromBrowser = true }
        case 16: line.read("content-encoding", into: &contentEncoding)
        case 18: line.read("x-toystore-context", into: &context)
        case 19: line.read("if-unmodified-since", into: &ifUnmodifiedSince)
        case 29: line.read("access-control-request-method", into: &requestedMethod)
        case 38: line.read("access-control-request-private-network", into: &requestedPrivateNetwork)
        default: break
        }
        if line.hasPrefix("x-toystore-"), !Self.ownFields.contains(where: line.hasName) { unknownField = line.name }
    }
}
