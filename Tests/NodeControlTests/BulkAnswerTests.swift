import Causality
import Hashing
import NodeControl
import NodeRequests
import ReplicaSync
import Ring
import StateMachines
import Storage
import Testing
import VirtualDisk

/// When a holder agrees to a bulk copy, and what it sends.
@Suite struct BulkAnswerTests {
    private let ring: RingConfiguration

    init() throws {
        ring = try #require(RingConfiguration(partitions: 32, replicas: 3))
    }

    private func store(keys: Int, valueSize: Int = 100) throws -> ObjectStore {
        let (disk, node) = (VirtualFileSystem(), NodeID(high: 1, low: 2))
        try disk.createDirectory("data")
        let identity = try IdentityFile.create(
            NodeIdentity(node: node, cluster: "virtual", partitions: 32, replicas: 3, clusterID: 7), in: "data",
            on: disk)
        var log = LogEngine.Configuration()
        log.preallocationByteCount = 4 << 10
        let store = try ObjectStore(
            engine: LogEngine(disk, directory: "data/store", configuration: log), identity: identity,
            configuration: ObjectStore.Configuration(tokenSpace: ring.tokenSpace))
        var object = Object()
        object.write(
            .value(ByteBuffer(repeating: 1, count: valueSize), contentType: ""),
            timestamp: HybridTimestamp(rawValue: 1),
            seeing: .everythingHere, as: ActorID(node: NodeID(high: 9, low: 9), epoch: 1))
        let entries = (0..<keys).map { TransferEntry(key: ByteBuffer(integer: $0), object: object) }
        for operation in StorageTask.merge(entries).operations(in: ring.tokenSpace) ?? [] {
            _ = store.prepare(operation, wall: 1)
        }
        try store.commit()
        return store
    }

    private func ask(_ store: ObjectStore, _ step: BulkRequest.Step, partitions count: UInt32) -> StorageAnswer {
        let partitions = PartitionSet.all(of: 32).filtered { $0.index < count }
        return StorageTask.bulk(BulkRequest(partitions: partitions, step: step, epoch: .zero))
            .read(from: store.reader, ring: ring)
    }

    @Test(arguments: [
        (keys: 640, valueSize: 100, partitions: 32, storedCount: 20, agrees: true),
        (keys: 640, valueSize: 100, partitions: 32, storedCount: 21, agrees: false),
        (keys: 640, valueSize: 100, partitions: 8, storedCount: 0, agrees: true),
        (keys: 640, valueSize: 100, partitions: 1, storedCount: 0, agrees: false),
        (keys: 8, valueSize: 20_000, partitions: 32, storedCount: 0, agrees: false),
        (keys: 0, valueSize: 100, partitions: 32, storedCount: 0, agrees: false),
    ])
    func `a holder declines if the copy would gain nothing`(
        _ example: (keys: Int, valueSize: Int, partitions: Int, storedCount: Int, agrees: Bool)
    ) throws {
        let store = try store(keys: example.keys, valueSize: example.valueSize)
        let answer = ask(store, .begin(storedCount: example.storedCount), partitions: UInt32(example.partitions))
        guard case .bulk(.ranges(let ranges, _)) = answer else { throw StorageFailure.damaged }
        #expect(ranges.isEmpty != example.agrees)
    }

    @Test func `batches have only the wanted partitions, and are limited whatever the request says`() throws {
        let store = try store(keys: 640, valueSize: 2000)
        let answer = ask(store, .read(0..<UInt64.max, byteLimit: .max), partitions: 16)
        guard case .bulk(.batch(let entries, _)) = answer else { throw StorageFailure.damaged }
        #expect((30...HandoffLimits.batchBytes / 2000).contains(entries.count))
        var partitions: [UInt32] = []
        entries.forEach { partitions.append(partition(of: $0.key).index) }
        #expect(partitions.count == entries.count && partitions.allSatisfy { $0 < 16 })
        let bytes = store.reader.usage(of: 0...UInt64.max).bytes / 640 * entries.count
        #expect(abs(entries.storedByteCount - bytes) < bytes / 100)
    }

    @Test func `a receiver stores only the entries of its partitions, and leaves out malformed ones`() throws {
        var entries = EncodedEntries()
        entries.append(key: ByteBuffer(integer: -1), encodedObject: ByteBuffer(string: "no object"), generation: .first)
        var object = ByteBuffer()
        Object().encode(into: &object)
        let keys = (0..<64).map { ByteBuffer(integer: $0) }
        for key in keys { entries.append(key: key, encodedObject: object, generation: .first) }
        let wanted = PartitionSet.all(of: 32).filtered { $0.index < 16 || $0 == partition(of: ByteBuffer(integer: -1)) }
        let operations = try #require(StorageTask.mergeBulk(entries, of: wanted).operations(in: ring.tokenSpace))
        let merged = operations.map { if case .merge(_, let key, _, _) = $0 { key } else { ByteBuffer() } }
        #expect(merged == keys.filter { wanted.contains(partition(of: $0)) })
    }

    private func partition(of key: ByteBuffer) -> PartitionID {
        ring.tokenSpace.partition(of: ring.tokenSpace.token(of: key).value)
    }
}
