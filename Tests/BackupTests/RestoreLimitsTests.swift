import Causality
import ReplicaHandoff
import Ring
import StateMachines
import Storage
import Testing

@testable import Backup

@Suite struct RestoreLimitsTests {
    private let cluster: TestCluster

    init() throws {
        cluster = try TestCluster()
    }

    /// Returns an entry whose siblings one writer has added.
    private func entry(_ key: String, siblings: Int = 1, bytes: Int = 1, writer: UInt64 = 1) -> TransferEntry {
        var object = Object()
        let content = Sibling.Content.value(ByteBuffer(repeating: 0, count: bytes), contentType: "")
        for _ in 0..<siblings {
            object.write(
                content, timestamp: HybridTimestamp(rawValue: 1), seeing: .seen(CausalContext()),
                as: ActorID(node: NodeID(high: 9, low: writer), epoch: 1))
        }
        return TransferEntry(key: ByteBuffer(string: key), object: object)
    }

    private func response(to entries: [TransferEntry], for space: Space = .objects, valueBytes: Int) -> BackupResponse {
        let store = cluster.members[0].store
        return RestoreLimits(valueBytes: valueBytes).screen(entries, for: space, of: store.reader, in: store.tokenSpace)
            .response
    }

    @Test func `a member rejects each entry that exceeds a limit, and the second one for a key`() {
        var crowded = entry("context")
        let dots = (1...4096).map { Dot(actor: ActorID(node: NodeID(high: 8, low: $0), epoch: 1), counter: 1) }
        crowded.object.write(
            .tombstone, timestamp: HybridTimestamp(rawValue: 1), seeing: .seen(CausalContext(dots)),
            as: ActorID(node: NodeID(high: 9, low: 1), epoch: 1))
        let entries = [
            entry("a", bytes: 1 << 20), entry("b", bytes: (1 << 20) + 1), entry("c", siblings: 400),
            entry("d", siblings: 401), entry("e", siblings: 14, bytes: 1 << 20),
            entry("f", siblings: 15, bytes: 1 << 20),
            crowded, entry("a", writer: 2),
        ]
        #expect(response(to: entries, valueBytes: 1 << 20) == .overLimit([1, 3, 5, 6, 7]))
    }

    @Test(arguments: [0, 4097])
    func `a request with an empty or too long key is malformed`(length: Int) {
        var bytes = ByteBuffer()
        BackupRequest(.quarantine([entry(String(repeating: "k", count: length))]), to: .zero).encode(into: &bytes)
        #expect(throws: DecodingFailure.self) { try BackupRequest(decoding: &bytes) }
    }

    @Test(arguments: [Space.objects, .quarantine])
    func `several requests cannot add up to more siblings than the limit`(space: Space) throws {
        let stored = [entry("key", siblings: 399)]
        let operation: BackupRequest.Operation =
            space == .objects ? .merge(stored, readUnder: nil) : .quarantine(stored)
        _ = try cluster.members[0].serve(BackupRequest(operation, to: .zero), in: cluster.description.makeRing())
        #expect(response(to: [entry("key", writer: 2)], for: space, valueBytes: 1) == .done)
        #expect(response(to: [entry("key", siblings: 2, writer: 2)], for: space, valueBytes: 1) == .overLimit([0]))
    }

    @Test func `an object that is beyond the limits can be restored over itself`() throws {
        let large = [entry("key", siblings: 401, bytes: 2)]
        _ = try cluster.restore(large, .merge(readUnder: nil))
        #expect(response(to: large, valueBytes: 1) == .done)
    }

    @Test func `a key that does not fit into a request is named, and the others are restored`() throws {
        let entries = [entry("large", siblings: 15, bytes: 1 << 20), entry("small")]
        let batch = RestoreBatch(entries, mode: .merge(readUnder: nil), keeper: .zero, time: 1)
        try #require(batch.tally.tooLarge.map(\.text) == ["large"])
        let tally = try #require(try cluster.restore(entries, .merge(readUnder: nil)))
        #expect(tally.merged == 1 && tally.tooLarge.map(\.text) == ["large"])
    }

    @Test func `a key counts as left out only if no owner has stored it`() {
        let entries = ["a", "b", "c", "d"].map { entry($0) }
        var batch = RestoreBatch(entries, mode: .merge(readUnder: nil), keeper: .zero, time: 1)
        let isAnswered = batch.handle(
            [.overLimit([0, 0, 1, 3, 9]), .overLimit([1, 3]), .overLimit([3])], in: cluster.description.makeRing())
        #expect(isAnswered && batch.isDone && batch.tally.merged == 2)
        #expect(batch.tally.belowQuorum.map(\.text) == ["b"] && batch.tally.tooLarge.map(\.text) == ["b", "d"])
        #expect(batch.tally.incomplete == Set(cluster.members.prefix(2).map(\.id)))
    }
}
