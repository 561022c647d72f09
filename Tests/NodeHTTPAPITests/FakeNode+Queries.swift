import Causality
import Coordinator
import KeyQueries
import NIOEmbedded
import NodeGate
import StateMachines
import Testing

/// The queries that a ``FakeNode`` has got.
struct FakeQueries {
    var all: [KeyQuery] = []
    /// The answers to the next queries. Without one, a query stays open.
    var script: [QueryAnswer] = []
    var open: [Int: @Sendable (QueryAnswer) -> Void] = [:]
}

extension FakeNode: QueryService {
    func begin(_ query: KeyQuery, reading _: @escaping Reader, completion: @escaping @Sendable (QueryAnswer) -> Void)
        -> OpenQuery
    {
        let (number, answer) = withState { state -> (Int, QueryAnswer?) in
            state.queries.all.append(query)
            let number = state.queries.all.count
            guard state.queries.script.isEmpty else { return (number, state.queries.script.removeFirst()) }
            state.queries.open[number] = completion
            return (number, nil)
        }
        if let answer { completion(answer) }
        return OpenQuery { self.withState { $0.queries.open[number] = nil } }
    }

    func publish(_: ChannelMessage, completion: @escaping @Sendable (Result<Int, RequestFailure>) -> Void) {
        completion(.success(0))
    }

    func addReceiver(_: @escaping Receiver) {}

    var queries: [KeyQuery] { withState { $0.queries.all } }
    var openQueryCount: Int { withState { $0.queries.open.count } }
}

extension EmbeddedConnection {
    func get(_ target: String, _ fields: [String: String] = [:], method: String = "GET") throws {
        try send(TestServer.head(method, target, fields, length: 0))
    }

    /// Answers the one query that is open, and returns what the connection has written.
    @discardableResult
    func answer(_ answer: QueryAnswer) throws -> String {
        try #require(node.openQueryCount == 1)
        node.withState { $0.queries.open.popFirst()?.value }?(answer)
        channel.embeddedEventLoop.run()
        return try received()
    }
}

/// Keys, cursors and pages for the tests of queries.
enum Sample {
    static let time: UInt64 = 1_763_800_000_000

    static func cursor(_ number: UInt64) -> ChangeCursor {
        ChangeCursor(clusterID: number, generation: ReapGeneration(0), formerMembers: 0)
    }

    /// Returns a key with a value, or a deleted one.
    static func state(_ key: String, _ value: String?, expiry: UInt64 = 0) -> KeyState {
        var object = Object()
        _ = object.write(
            value.map { .value(ByteBuffer(string: $0), contentType: "text/plain") } ?? .tombstone, expiry: expiry,
            timestamp: HybridTimestamp(milliseconds: 0, counter: 1),
            seeing: .everythingHere,
            as: ActorID(node: NodeID(high: 1, low: 2), epoch: 1))
        return KeyState(key: ByteBuffer(string: key), object: object)
    }

    static func page(_ changes: [KeyState] = [], cursor number: UInt64, hasMore: Bool = false) -> QueryAnswer {
        var page = ListedChanges(cursor: cursor(number))
        (page.changes, page.hasMore, page.time) = (changes, hasMore, time)
        return .changes(page)
    }
}

extension KeyState {
    var token: String { ContextToken(object.context, key: key).text }
}
