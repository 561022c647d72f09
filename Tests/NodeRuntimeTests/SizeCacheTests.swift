import ClusterMessages
import NIOCore
import NIOEmbedded
import NodeGate
import NodeMetrics
import RedisCommands
import RowGroups
import Synchronization
import TableItems
import Testing

@testable import NodeRuntime
@testable import TableEngine

/// Has seven keys in database 3, and holds each request for tables but not for streams.
private final class SlowData: GroupService, TableService {
    private let held = Mutex<[@Sendable (TableOutcome) -> Void]>([])

    let isDown = Atomic(false)
    let streams = Mutex<[StreamSize]>([])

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
        if case .stream = request { return completion(.success(.stream(.sizes(streams.withLock { $0 })))) }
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

    @Test func `the streams of a table are summed, and a backlog shows among any number of tables`() {
        func size(of table: String, log: UInt64? = 100, outbox: UInt64 = 0) -> StreamSize {
            let key = KeySchema(partition: [], sort: [])
            let stream = TableStream(
                name: StreamName(table: table, label: 1), id: 1, view: .keysOnly, key: key, sharding: .standard,
                phase: .disabled)
            return StreamSize(stream: stream, log: log.map { LogExtent(end: $0, recordCount: 1) }, outboxBytes: outbox)
        }
        let names: [String] = (10...99).map { "t\($0)" }
        let further = [size(of: "t10"), size(of: "t50", log: nil, outbox: 7), size(of: "gone", log: 900)]
        data.streams.withLock { $0 = names.map { size(of: $0) } + further }
        let cache = SizeCache(groups: data, tables: data, meters: meters, on: EmbeddedEventLoop())
        cache.refresh()
        data.answer(.success(.names(names)))
        data.answer(.failure(.noRoom))
        let kept = cache.current.filter { $0.outboxBytes != nil }
        #expect(kept.count == 2 * DataUsage.tableLimit)
        #expect(kept.filter { $0.streamBytes == 200 }.map(\.name) == ["t10"])
        #expect(kept.filter { $0.outboxBytes == 7 }.map(\.streamBytes) == [nil])
        #expect(kept.filter { $0.deleted == true }.map(\.name) == ["gone"])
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
