import NIOCore
import NIOEmbedded
import NodeCore
import NodeGate
import NodeMetrics
import RedisCommands
import RowGroups
import Synchronization
import TableEngine
import Testing

@testable import NodeRuntime

/// Has seven keys in database 3, and holds each request for tables.
private final class SlowData: GroupService, TableService {
    private let held = Mutex<[@Sendable (TableOutcome) -> Void]>([])

    let isDown = Atomic(false)

    var heldCount: Int { held.withLock { $0.count } }

    func answer(_ outcome: TableOutcome) { held.withLock { $0.popLast() }?(outcome) }

    func perform(_ request: GroupRequest, on group: ByteBuffer, completion: @escaping @Sendable (GroupOutcome) -> Void)
        -> OpenQuery
    {
        var survey = CopyAnswer()
        survey.keyCount = group == DatabaseStep.groups[3] ? 7 : 0
        survey.bytes = ByteBuffer(bytes: [0, 0, 0, 0, 0, 0, 0, 0, 99])
        completion(isDown.load(ordering: .relaxed) ? .unknown(GroupDriver.stopped) : .done(survey.encoded))
        return OpenQuery {}
    }

    func perform(
        _ request: TableRequest, on eventLoop: any EventLoop, completion: @escaping @Sendable (TableOutcome) -> Void
    ) {
        held.withLock { $0.append(completion) }
    }
}

@Suite struct SizeCacheTests {
    private let data = SlowData()
    private let meters = MetricsRecorder(shards: 1, factory: nil).tables

    @Test func `nobody waits long for a round, and the next one begins only after a pause`() {
        let loop = EmbeddedEventLoop()
        let cache = SizeCache(groups: data, tables: data, meters: meters, on: loop)
        let answered = Mutex<[Int]>([])
        for caller in 1...2 { cache.refresh { answered.withLock { $0.append(caller) } } }
        loop.advanceTime(by: SizeCache.patience)
        let order = answered.withLock { $0 }
        #expect(order == [2, 1] && data.heldCount == 1)
        #expect(cache.current.map(\.bytes) == [99])
        #expect(cache.current.map(\.items) == [7])
        data.answer(.failure(.noRoom))
        cache.refresh()
        loop.advanceTime(by: SizeCache.pause)
        #expect(data.heldCount == 0)
        cache.refresh()
        #expect(data.heldCount == 1)
        data.answer(.failure(.noRoom))
    }

    @Test func `the busiest tables are chosen, deleted ones lose their meters, and old results are dropped`() {
        let loop = EmbeddedEventLoop()
        let cache = SizeCache(groups: data, tables: data, meters: meters, on: loop)
        for name in ["deleted", "t99"] { meters.record(.ok, nanoseconds: 1, for: name, exists: true) }
        cache.refresh(preferring: ["t98"])
        data.answer(.success(.names((10...99).map { "t\($0)" })))
        data.answer(.failure(.noRoom))
        let names = cache.current.filter { $0.kind == .table }.map(\.name)
        #expect(names.count == DataUsage.tableLimit && names.suffix(2) == ["t98", "t99"])
        #expect(meters.busiestNames == ["t99"] && data.heldCount == 0)
        loop.advanceTime(by: SizeCache.lifetime * 2)
        cache.refresh()
        #expect(cache.current.map(\.name) == ["3"])
        data.answer(.failure(.noRoom))
    }

    @Test func `what cannot be measured stays, without a size`() {
        let loop = EmbeddedEventLoop()
        let cache = SizeCache(groups: data, tables: data, meters: meters, on: loop)
        cache.refresh()
        data.answer(.success(.names(["t"])))
        data.answer(.failure(.noRoom))
        loop.advanceTime(by: .minutes(1))
        data.isDown.store(true, ordering: .relaxed)
        cache.refresh()
        data.answer(.failure(.noRoom))
        #expect(cache.current == [DataUsage(.database, name: "3"), DataUsage(.table, name: "t")])
    }
}
