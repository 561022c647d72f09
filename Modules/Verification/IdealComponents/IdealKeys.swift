import Causality
import ClusterArchive
import Coordinator
import KeyQueries
import StateMachines

/// Plain keys with one log, their listing and their feed, for tests and the simulator.
package final class IdealKeys {
    package var silentMembers: Int = 0
    package var reach: FeedReach = FeedReach()
    /// Runs before each query.
    package var willAnswer: () -> Void = {}
    private var objects: [String: Object] = [:]
    private var log: [String] = []
    private var reaped: Int = 0

    package init() {}

    package func set(_ key: String, to value: String?) {
        log.append(key)
        let dot = Dot(actor: ActorID(node: NodeID(high: 0, low: 1), epoch: 1), counter: UInt64(log.count))
        objects[key] = value.map {
            Object(Sibling(dot: dot, timestamp: .zero, content: .value(ByteBuffer(string: $0), contentType: "")))
        }
    }

    /// Makes each feed resync that has not read all of the log.
    package func reap() { reaped = log.count }

    package func answer(_ query: KeyQuery) -> QueryAnswer {
        willAnswer()
        switch query {
        case .range(let request):
            let keys = objects.keys.sorted().filter { request.range.contains(ByteBuffer(string: $0)) }
            var page = ListedRange(time: 0)
            page.entries = keys.prefix(request.limit).map(state)
            if keys.count > request.limit { page.next = RangeCursor(key: page.entries.last?.key, changes: nil) }
            return .range(page)
        case .changes(let request):
            let start = (request.cursor?.sources.first).map { Int($0.position.sequence) } ?? log.count
            guard start >= reaped else { return .resync("keys were reaped") }
            let end = min(start + request.limit, log.count)
            var page = ListedChanges(cursor: ChangeCursor(clusterID: 1, generation: .first, formerMembers: 0))
            let position = LogPosition(boot: 1, sequence: UInt64(end))
            page.cursor.set(ChangeCursor.Source(member: 1, position: position, doubt: .none))
            page.changes = log[start..<end].map(state)
            page.hasMore = end < log.count
            page.silentMembers = silentMembers
            if request.readsAllSites { page.reach = reach }
            return .changes(page)
        case .key:
            return .failed(.invalid("an archiver waits for no key"))
        }
    }

    private func state(of key: String) -> KeyState {
        KeyState(key: ByteBuffer(string: key), object: objects[key] ?? Object())
    }
}
