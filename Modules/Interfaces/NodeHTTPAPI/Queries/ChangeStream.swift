import Coordinator
import HTTPServing
import KeyQueries
import NIOHTTP1
import StateMachines

/// A feed as server-sent events: turns each answer of the node into bytes, and decides on the next query.
struct ChangeStream {
    /// What follows the bytes of an answer.
    enum Next {
        /// The next query, as soon as the client has read enough.
        case query
        /// The next query, after the ``retryDelay``.
        case retry
        case end
    }

    /// The time between two comments. Proxies commonly close a connection that is silent for a minute.
    static let keepAliveInterval: Duration = .seconds(45)
    static let retryDelay: Duration = .seconds(1)
    /// How often in a row a query is repeated that has failed for a passing reason.
    static let retryLimit: Int = 10

    /// The next query. The first one does not wait, so that its failure is the status of the response.
    private(set) var request: ChangesRequest
    private let style: PageStyle
    /// Whether the next query waits for the client to read.
    var awaitsClient: Bool = false
    private var retries: Int = 0

    init(_ request: ChangesRequest, as style: PageStyle) {
        (self.request, self.style) = (request, style)
        self.request.wait = .zero
    }

    /// Returns the beginning of the stream, up to the end of its first page.
    mutating func begin(with page: ListedChanges) -> ByteBuffer {
        var bytes: ByteBuffer = ByteBuffer(staticString: "retry: 1000\n")
        if let note = style.note { bytes.writeString(": \(note)\n") }
        // A client that is cut off within the first page has an ID too.
        if !page.changes.isEmpty, let cursor = request.cursor { Self.write(cursor, into: &bytes) }
        write(page, into: &bytes)
        return bytes
    }

    /// Writes the events for the answer to a later query.
    mutating func write(_ answer: QueryAnswer, into bytes: inout ByteBuffer) -> Next {
        switch answer {
        case .changes(let page):
            write(page, into: &bytes)
            return .query
        case .failed(.busy), .failed(.unavailable), .failed(.timeout):
            guard retries < Self.retryLimit else { break }
            retries += 1
            // So that a success is seen at once, and failures that are minutes apart do not add up.
            request.wait = .zero
            return .retry
        case .failed, .resync, .range, .key:
            break
        }
        let name: String = if case .resync = answer { "resync" } else { "problem" }
        bytes.writeEvent(name) { $0.writeImmutableBuffer(Reply(.ok, json: Problem(answer)).body) }
        return .end
    }

    /// Writes a page. Only its last event has an ID, because the cursor is valid for the whole page only.
    private mutating func write(_ page: ListedChanges, into bytes: inout ByteBuffer) {
        for (index, change) in page.changes.enumerated() {
            bytes.writeEvent("change", id: index == page.changes.count - 1 ? page.cursor.text : nil) {
                $0.writeJSON(change, at: page.time, resolving: style.resolution)
            }
        }
        if page.changes.isEmpty { Self.write(page.cursor, into: &bytes) }
        (request.cursor, request.wait, request.isRepeated) = (page.cursor, ChangesRequest.waitLimit, true)
        retries = 0
    }

    private static func write(_ cursor: ChangeCursor, into bytes: inout ByteBuffer) {
        let text: String = cursor.text
        bytes.writeEvent("cursor", id: text) { $0.writeString(#"{"cursor":"\#(text)"}"#) }
    }
}
