import ReplicaSync
import Ring
import StateMachines
import Storage
import Testing

@testable import Causality
@testable import ClusterBackup

@Suite struct RestoreLimitsTests {
    private let cluster: TestCluster

    init() throws {
        cluster = try TestCluster()
    }

    /// Returns an entry whose siblings one writer has added.
    private func entry(_ key: String, siblings: Int = 1, bytes: Int = 1, writer: UInt64 = 1) -> TransferEntry {
        var object = Object()
        // The siblings share these bytes.
        let content = Sibling.Content.value(ByteBuffer(repeating: 0, count: bytes), contentType: "")
        for _ in 0..<siblings {
            object.write(
                content, timestamp: HybridTimestamp(rawValue: 1), seeing: .seen(CausalContext()),
                as: ActorID(node: NodeID(high: 9, low: writer), epoch: 1))
        }
        return TransferEntry(key: ByteBuffer(string: key), object: object)
    }

    /// Returns an entry with one sibling, whose context has this many actors.
    private func entry(_ key: String, actors: UInt64, writer: UInt64 = 1) -> TransferEntry {
        var entry: TransferEntry = entry(key, siblings: 0)
        let dots: [Dot] = (1..<actors).map {
            Dot(actor: ActorID(node: NodeID(high: writer, low: $0), epoch: 1), counter: 1)
        }
        entry.object.write(
            .tombstone, timestamp: HybridTimestamp(rawValue: 1), seeing: .seen(CausalContext(VersionVector(dots))),
            as: ActorID(node: NodeID(high: 9, low: writer), epoch: 1))
        return entry
    }

    private func response(
        to entries: [TransferEntry], for space: Space = .objects, under limits: RestoreLimits = .ofStore
    )
        -> BackupResponse
    {
        let store = cluster.members[0].store
        return limits.screen(entries, for: space, of: store.reader, in: store.tokenSpace).response
    }

    private func store(_ entry: TransferEntry, in space: Space = .objects) throws {
        let operation: BackupRequest.Operation =
            space == .objects ? .merge([entry], readUnder: nil) : .quarantine([entry])
        _ = try cluster.members[0].serve(BackupRequest(operation, to: .zero), in: cluster.description.makeRing())
    }

    @Test(arguments: [Space.objects, .quarantine])
    func `a member takes what the sides of a partition can write together`(space: Space) {
        let entries: [TransferEntry] = [
            entry("value", bytes: 7 << 20), entry("sum", siblings: 3, bytes: 6 << 20), entry("count", siblings: 2000),
            entry("context", actors: 20_000), entry("nearly a record", siblings: 36, bytes: 7 << 20),
        ]
        #expect(response(to: entries, for: space) == .done)
    }

    @Test func `a member rejects what its store cannot hold, and the second entry for a key`() {
        let entries: [TransferEntry] = [
            entry("a"), entry("b", siblings: 37, bytes: 7 << 20), entry("c", actors: 65_536),
            entry("d", actors: 65_537),
            entry("a", writer: 2),
        ]
        #expect(response(to: entries) == .overLimit([1, 3, 4]))
    }

    @Test func `limits with a size for values reject a larger one, unless the store has it`() throws {
        try store(entry("stored", bytes: 5))
        let entries: [TransferEntry] = [entry("a", bytes: 4), entry("b", bytes: 5), entry("stored", bytes: 5)]
        #expect(response(to: entries, under: RestoreLimits(valueBytes: 4)) == .overLimit([1]))
    }

    @Test(arguments: [0, 4097])
    func `a request with an empty or too long key is malformed`(length: Int) {
        var bytes = ByteBuffer()
        BackupRequest(.quarantine([entry(String(repeating: "k", count: length))]), to: .zero).encode(into: &bytes)
        #expect(throws: DecodingFailure.self) { try BackupRequest(decoding: &bytes) }
    }

    @Test(arguments: [Space.objects, .quarantine])
    func `several requests cannot add up to an object that no record holds`(space: Space) throws {
        try store(entry("key", bytes: 2 << 20), in: space)
        #expect(response(to: [entry("key", siblings: 62, bytes: 1 << 20, writer: 2)], for: space) == .done)
        #expect(response(to: [entry("key", siblings: 253, bytes: 1 << 20, writer: 2)], for: space) == .done)
        #expect(response(to: [entry("key", siblings: 254, bytes: 1 << 20, writer: 2)], for: space) == .overLimit([0]))
    }

    @Test func `several requests cannot add up to an object that the store cannot read`() throws {
        try store(entry("key", actors: 1000))
        #expect(response(to: [entry("key", actors: 64_536, writer: 2)]) == .done)
        #expect(response(to: [entry("key", actors: 64_537, writer: 2)]) == .overLimit([0]))
    }

    @Test(arguments: [65_536, 65_537])
    func `a member takes only as many siblings as its store can read`(count: UInt64) {
        let dots: [Dot] = (1...count).map { Dot(actor: ActorID(node: .zero, epoch: 1), counter: $0) }
        let object: Object = Object(
            context: CausalContext(VersionVector(dots.suffix(1))),
            siblings: dots.map { Sibling(dot: $0, timestamp: .zero, content: .tombstone) })
        let large: TransferEntry = TransferEntry(key: ByteBuffer(string: "key"), object: object)
        #expect(response(to: [large]) == (count > 65_536 ? .overLimit([0]) : .done))
    }

    @Test func `a request with a key of 70 MiB is decoded`() throws {
        let request: BackupRequest = BackupRequest(.quarantine([entry("key", siblings: 10, bytes: 7 << 20)]), to: .zero)
        var bytes: ByteBuffer = ByteBuffer()
        request.encode(into: &bytes)
        let isSame: Bool = try BackupRequest(decoding: &bytes) == request
        #expect(isSame)
    }

    @Test func `a key beyond the usual size of a frame is sent`() {
        var session = RestoreSession(ofNewWritesTo: cluster.description, timeout: .seconds(1))
        let step = session.restore([entry("large", siblings: 3, bytes: 6 << 20)])
        let isAsked: Bool = if case .ask(let requests) = step { requests.count == 3 } else { false }
        #expect(isAsked)
    }

    @Test func `a key that does not fit into a request is named, and the others are restored`() throws {
        let entries = [entry("large", siblings: 15, bytes: 1 << 20), entry("small")]
        let batch = RestoreBatch(entries)
        try #require(batch.tally.tooLarge.map(\.text) == ["large"])
        let tally = try #require(try cluster.restore(entries, .mergeRegardlessOfReaping))
        #expect(tally.merged == 1 && tally.tooLarge.map(\.text) == ["large"])
    }

    @Test func `a key counts as left out only if no owner has stored it`() {
        let entries = ["a", "b", "c", "d"].map { entry($0) }
        var batch = RestoreBatch(entries)
        let outcome = batch.advance(
            with: [.overLimit([0, 0, 1, 3, 9]), .overLimit([1, 3]), .overLimit([3])], in: cluster.description.makeRing()
        )
        #expect(outcome == .advanced && batch.isDone && batch.tally.merged == 2)
        #expect(batch.tally.belowQuorum.map(\.text) == ["b"] && batch.tally.tooLarge.map(\.text) == ["b", "d"])
        #expect(batch.tally.incomplete == Set(cluster.members.prefix(2).map(\.id)))
    }
}
