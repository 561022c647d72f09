import HTTPServing
import NIOHTTP1

// What web pages of other origins may do and read (CORS; Fetch standard, section 3.2).
extension Reply {
    private static let requestFields =
        "Accept, Authorization, Content-Type, If-Match, If-None-Match, X-Toystore-Context, traceparent, tracestate, "
        + "Last-Event-ID"
    private static let answerFields =
        "ETag, Retry-After, X-Toystore-Context, X-Toystore-Expires, X-Toystore-Trace-Id, X-Toystore-Written, "
        + "X-Toystore-Atomic, Date"
    /// What AWS's SDK sends from a browser.
    private static let tableFields: String =
        "Authorization, Content-Type, X-Amz-Target, X-Amz-Date, X-Amz-Content-Sha256, X-Amz-Security-Token, "
        + "X-Amz-User-Agent, amz-sdk-invocation-id, amz-sdk-request, traceparent, tracestate"

    /// Creates the response to an OPTIONS request: the methods of a path, or the answer to a
    /// browser's preflight request.
    init(optionsFor head: RequestHead) throws(Problem) {
        let methods =
            head.target.path == "*" ? [.GET, .HEAD, .PUT, .DELETE, .POST] : try Route(path: head.target.path).methods
        guard head.target.path == "*" || head.requestedMethod != nil else { throw .methodNotAllowed(methods) }
        self.init(.noContent)
        let isForTables: Bool = head.target.path == "/" && head.requestedMethod == "POST"
        let list = (isForTables ? methods + [.POST] : methods).map(\.rawValue).joined(separator: ", ")
        fields[.allow] = list
        guard head.origin != nil, head.requestedMethod != nil else { return }
        fields[.allowedMethods] = list
        fields[.allowedFields] = isForTables ? Self.tableFields : Self.requestFields
        fields[.maximumAge] = "600"
        if head.requestedPrivateNetwork == "true" {
            fields[.allowedPrivateNetwork] = "true"
        }
    }

    /// Says whether a page of another origin may load this response with `<script>`, `<img>` and the like, which send
    /// no `Origin`.
    mutating func setEmbedding(isAllowed: Bool) {
        fields.add(.resourcePolicy, isAllowed ? "cross-origin" : "same-origin")
        if !isAllowed { fields[.typeOptions] = "nosniff" }
    }

    /// Allows a page of another origin to read this response.
    mutating func allow(_ origin: String) {
        fields[.allowedOrigin] = origin
        fields[.exposedFields] =
            fields[.amazonChecksum] == nil
            ? Self.answerFields : "x-amzn-RequestId, x-amz-crc32, X-Toystore-Trace-Id, Date"
        fields[.vary] = fields[.vary].map { "\($0), Origin" } ?? "Origin"
    }
}
