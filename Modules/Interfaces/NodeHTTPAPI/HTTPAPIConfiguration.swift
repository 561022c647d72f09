import ConnectionAdmission
import Coordinator
import FoundationEssentials
import HTTPServing
import NIOHTTP1
import NodeMetrics

/// Limits, timeouts and access rules of the HTTP interface. The defaults suit a node of any size.
package struct HTTPAPIConfiguration: Sendable {
    /// Host names that are accepted in `Host`, besides `localhost` and every IP address. This prevents DNS rebinding,
    /// in which a web page's own name is made to resolve to this node.
    package var allowedHosts: [String] = []
    /// Foreign origins whose web pages may use the node, written as in `Origin`: `https://example.org:8443`.
    package var allowedOrigins: [String] = []
    /// How long a connection may be idle between requests, and how long the head of a request may take.
    package var idleTimeout: Duration = .seconds(60)
    /// How long a request may take from the end of its headers to the end of its body.
    package var requestTimeout: Duration = .seconds(60)
    /// How long a client may go without reading its response before the connection is closed.
    package var stallTimeout: Duration = .seconds(10)
    /// The same while unread responses fill more than half of ``answerByteLimit``.
    package var pressedStallTimeout: Duration = .seconds(2)
    /// How long a connection that is being closed waits for the client to close it too.
    package var lingerTimeout: Duration = .seconds(30)
    /// How long requests in flight may take to finish when the server stops.
    package var stopGrace: Duration = .seconds(5)
    /// Connections that are open at once, unless a budget is shared with other listeners.
    package var connectionLimit = 8192
    /// Bytes of one header field. The largest context that normal use produces fits.
    package var headerByteLimit = 128 << 10
    /// Bytes of all header fields of a request together.
    package var headerListByteLimit = 384 << 10
    /// Number of header fields of a request.
    package var headerCountLimit = 128
    /// Bytes of the bodies of all requests in flight together. Beyond it, requests are answered
    /// with 503 and `Retry-After`.
    package var bodyByteLimit = 256 << 20
    /// Bytes of all responses together that clients have not read yet, unless a budget is shared with other listeners.
    /// Beyond it, reads are answered with 503 and `Retry-After`.
    package var answerByteLimit = 128 << 20
    /// Event streams that are open at once. Further ones are answered with 503 and `Retry-After`.
    package var streamLimit = 64
    /// Bytes of an event stream that its client has not read yet. Beyond it, the connection is closed.
    package var streamByteLimit = 1 << 20
    /// The time between two comments that keep an event stream open.
    package var keepAliveInterval: Duration = .seconds(15)
    /// The pause between two gatherings of the cluster's status, while an event stream wants it.
    package var statusInterval: Duration = .seconds(2)
    /// The `Retry-After` of a request that is rejected because a limit is reached, in milliseconds.
    package var retryAfterMilliseconds = 1000
    /// Bytes of a batch's body.
    package var batchByteLimit = 16 << 20
    /// Operations in a batch.
    package var batchOperationLimit = 1000
    /// Operations of a batch that run concurrently.
    package var batchConcurrency = 16
    /// Bytes of a batch's results that wait for an earlier one. Beyond it, only that earlier operation is started.
    package var batchBacklogByteLimit = 1 << 20
    /// Bytes of results that a batch collects before it sends them. A smaller response is sent as a whole.
    package var batchPartByteCount = 64 << 10
    /// Bytes that are read and discarded after a body was rejected, so that the client gets to read the response.
    package var lingerByteLimit = 16 << 20
    /// The largest `timeout` of a request, in milliseconds: the longest that a node works on one.
    package var timeoutLimit = Int(RequestOptions.timeoutLimit / .milliseconds(1))
    /// The largest `ttl` of a write, in seconds: a hundred years.
    package var ttlLimit = 3_155_760_000
    /// Wall time in milliseconds since 1970, for `Date` and for expiry. A node passes the time
    /// that the members agree on.
    package var wallClock: @Sendable () -> UInt64 = Self.systemWallClock
    /// Returns the metrics for `/metrics`. If it is `nil`, that route answers 404.
    package var metrics: (@Sendable () async -> MetricsSnapshot)?
    /// Receives the reason why a host name or an origin is refused: each one once, and at most 16 in all.
    package var onRefusal: @Sendable (String) -> Void = { _ in }
    /// Whether the invocation ID of an AWS SDK makes its retries count once.
    package var trustsInvocationIDs: Bool = true
    /// Adds handlers in front of HTTP to each connection.
    package var prepareChannel: ChannelPreparation = { _, _ in }

    /// The defaults.
    package init() {}

    var serverLimits: HTTPServer.Limits {
        var limits: HTTPServer.Limits = HTTPServer.Limits()
        (limits.idleTimeout, limits.requestTimeout, limits.stopGrace) = (idleTimeout, requestTimeout, stopGrace)
        (limits.stallTimeout, limits.pressedStallTimeout) = (stallTimeout, pressedStallTimeout)
        (limits.lingerTimeout, limits.lingerByteLimit) = (lingerTimeout, lingerByteLimit)
        limits.head.maxHeaderFieldSize = headerByteLimit
        limits.head.maxHeaderListSize = headerListByteLimit
        limits.head.maxHeaderFieldCount = headerCountLimit
        return limits
    }

    private static func systemWallClock() -> UInt64 {
        // A clock before 1970 is broken: at 0, nothing has expired.
        UInt64(max(0, Date().timeIntervalSince1970 * 1000))
    }
}
