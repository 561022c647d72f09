import Causality
import ReplicaSync
import Ring
import StateMachines
import Storage
import Testing
import VirtualDisk

@testable import ClusterMessages
@testable import NodeControl
@testable import NodeRequests

@Suite struct LargeKeyTests {
    private let store: ObjectStore
    private let ring: RingConfiguration

    init() throws {
        let disk: VirtualFileSystem = VirtualFileSystem()
        try disk.createDirectory("data")
        ring = try #require(RingConfiguration(partitions: 32, replicas: 3))
        let identity = NodeIdentity(
            node: NodeID(high: 1, low: 2), cluster: "c", partitions: 32, replicas: 3, clusterID: 7)
        store = try ObjectStore(
            engine: MemoryEngine(), identity: IdentityFile.create(identity, in: "data", on: disk),
            configuration: ObjectStore.Configuration(tokenSpace: ring.tokenSpace))
    }

    /// Returns the merge of a copy with siblings of 1 MiB, which share their bytes.
    private func merge(_ token: UInt64, siblings: Int, by writer: UInt64 = 1) -> StoreOperation {
        var object: Object = Object()
        let content: Sibling.Content = .value(ByteBuffer(repeating: 0, count: 1 << 20), contentType: "")
        for _ in 0..<siblings {
            object.write(
                content, timestamp: .zero, seeing: .seen(CausalContext()),
                as: ActorID(node: NodeID(high: 9, low: writer), epoch: 1))
        }
        return .merge(token: token, key: ByteBuffer(integer: token), object: object)
    }

    @Test func `a merge that would exceed a record is refused, and the rest of its batch is stored`() throws {
        let results: [PreparedOperation] = [
            merge(1, siblings: 2), merge(1, siblings: 255, by: 2), merge(2, siblings: 1),
        ]
        .map { store.prepare($0, wall: 1) }
        try store.commit()
        #expect(results == [.accepted, .refused(.overLimit(.objectTooLarge(limit: 256 << 20))), .accepted])
        #expect(try store.reader.read(token: 1, key: ByteBuffer(integer: UInt64(1)))?.siblings.count == 2)
        #expect(store.reader.entries(of: 2).count == 1 && store.failing == nil)
    }

    @Test func `a large key travels alone, and is found until a write replaces it`() throws {
        for (token, siblings) in [(1, 0), (2, 17), (3, 0)] as [(UInt64, Int)] {
            let small = ClientWrite(
                token: token, key: ByteBuffer(integer: token), content: .tombstone, seeing: .everythingHere)
            _ = store.prepare(siblings > 0 ? merge(token, siblings: siblings) : .write(small), wall: 1)
        }
        try store.commit()
        let hints: [HintEntry] = (1...3 as ClosedRange<UInt64>).map {
            HintEntry(key: ByteBuffer(integer: $0), token: $0, sequence: 1)
        }
        let offered: [OfferRequest.Entry] = store.reader.list(.all(of: 32), from: 0, limit: 9, ring.tokenSpace).entries
        func count(of task: StorageTask) -> Int? {
            switch task.read(from: store.reader, ring: ring) {
            case .loaded(let entries, _): entries.count
            case .pulled(let batch): batch.entries.count
            default: nil
            }
        }
        for first in 0...1 {
            let pull = PullRequest(partitions: .all(of: 32), from: UInt64(first + 1), byteLimit: 1 << 20, epoch: .zero)
            #expect(count(of: .pull(pull, refused: .none(of: 32), heldCount: 32)) == 1)
            #expect(count(of: .loadHinted(Array(hints[first...]), byteLimit: 1 << 20)) == 1)
            #expect(count(of: .loadEntries(Array(offered[first...]), byteLimit: 1 << 20)) == 1)
        }
        #expect(store.reader.largeEntries(in: ring.tokenSpace, limit: 8).map(\.token) == [2])
        let write = ClientWrite(
            token: 2, key: hints[1].key, content: .value(ByteBuffer(), contentType: ""), seeing: .everythingHere)
        _ = store.prepare(.write(write), wall: 1)
        try store.commit()
        #expect(store.reader.largeEntries(in: ring.tokenSpace, limit: 8).isEmpty)
    }

    @Test func `a large copy that waits for the disk leaves room for other writes`() {
        var admission: StoreAdmission = StoreAdmission()
        let admitted: [Bool] = [merge(1, siblings: 72), merge(2, siblings: 1)].map {
            admission.admit($0, byteCount: $0.byteCount)
        }
        #expect(admitted == [true, true])
    }

    @Test func `the status names a large key legibly, unless the reader may not know of keys`() {
        var status = ClusterStatus(
            cluster: "c", epoch: 1, partitions: 8, replicas: 1, self: "", members: [], transfers: [], notes: [])
        status.problems = [HealthProblem(ofLargeKey: ByteBuffer(string: "cart/7\n"))]
        #expect(status.problems?.first?.message.hasPrefix("the key “cart/7%0A” has more than 16 MiB") == true)
        status.removeKeys()
        #expect(status.problems?.map { $0.kind == "size" && !$0.message.contains("cart") } == [true])
    }
}
