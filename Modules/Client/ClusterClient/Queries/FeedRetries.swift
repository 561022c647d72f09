import Coordinator

/// The pauses between the failed requests of a feed, which is never given up while it can succeed.
package struct FeedRetries: Sendable {
    static let shortestPause: Duration = .milliseconds(50)
    private static let longestPause: Duration = .seconds(2)

    private var pause: Duration = Self.shortestPause
    /// The number of failures in a row.
    package private(set) var count: Int = 0

    package init() {}

    /// Waits until the request may be repeated. Throws the failure if it ends the feed, or `cancelled`.
    package mutating func pause(after failure: ClientFailure) async throws(ClientFailure) {
        guard !failure.endsFeed else { throw failure }
        // Random, so that the consumers of a failed node do not all return at once.
        var time: Duration = pause * Double.random(in: 0.5...1)
        if case .failed(.busy(let milliseconds)) = failure {
            time += min(.milliseconds(milliseconds), Self.longestPause)
        }
        (pause, count) = (min(pause * 2, Self.longestPause), count + 1)
        guard (try? await Task.sleep(for: time)) != nil else { throw .cancelled(isSent: false) }
    }
}

extension ClientFailure {
    /// Whether the same request would fail at any node, and at any later time.
    var endsFeed: Bool {
        switch self {
        case .failed(.invalid), .failed(.unattainable), .failed(.tooLarge), .invalid, .tooLarge,
            .cancelled, .closed:
            true
        case .failed, .unreachable, .noAnswer, .malformedAnswer, .busy: isDenied
        }
    }
}
