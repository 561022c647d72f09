import Causality
import NodeControl
import RPCFraming
import ReplicaSync
import Ring
import StateMachines
import Storage
import StoreFixture
import Synchronization
import Testing
import VirtualDisk

@Suite struct StorageTaskTests {
    private static let node = NodeID(high: 1, low: 2)

    private func store() throws -> ObjectStore {
        let fileSystem = VirtualFileSystem()
        try fileSystem.createDirectory("data")
        let identity = try IdentityFile.create(
            NodeIdentity(node: Self.node, cluster: "virtual", partitions: 32, replicas: 3, clusterID: 7), in: "data",
            on: fileSystem)
        return try ObjectStore(
            engine: MemoryEngine(), identity: identity,
            configuration: ObjectStore.Configuration(tokenSpace: TokenSpace(partitionCount: 32)))
    }

    private func ring() throws -> RingConfiguration {
        try #require(RingConfiguration(partitions: 32, replicas: 3))
    }

    @Test func `a scan finds an owner's hints after any number of hints for others`() throws {
        let store = try store()
        let (crowd, rare) = (NodeID(high: 5, low: 5), NodeID(high: 6, low: 6))
        for index in 0..<300 {
            let key = ByteBuffer(string: "key-\(index)")
            _ = store.prepare(.hint(recipient: crowd, token: UInt64(index), key: key), wall: 1)
        }
        _ = store.prepare(.hint(recipient: rare, token: 1000, key: ByteBuffer(string: "rare")), wall: 1)
        try store.commit()

        let answer = StorageTask.scanHints(rare, from: 0, limit: 16).read(from: store.reader, ring: try ring())
        guard case .hints(let entries, _) = answer else {
            Issue.record("\(answer)")
            return
        }
        #expect(entries.map(\.token) == [1000])
    }

    @Test(arguments: [false, true])
    func `a comparison finds exactly the missing entries of an offer, in any order`(isShuffled: Bool) throws {
        let store = try store()
        for index in 0..<600 {
            let write = ClientWrite(
                token: UInt64(index / 3 * 2), key: ByteBuffer(string: "key-\(index)"),
                content: .value(ByteBuffer(), contentType: ""), seeing: .everythingHere)
            _ = store.prepare(.write(write), wall: 1)
        }
        try store.commit()
        let stored = store.reader.page(tokens: 0...UInt64.max, limit: 600).entries.map {
            OfferRequest.Entry(token: $0.token, hash: $0.hash)
        }
        var entries = stored.flatMap {
            [$0, .init(token: $0.token, hash: 0), .init(token: $0.token + 1, hash: $0.hash)]
        }
        entries.append(.init(token: .max, hash: 0))
        entries.sort { isShuffled ? $0.hash < $1.hash : $0.token < $1.token }

        let offer = OfferRequest(partition: PartitionID(index: 0), entries: entries, epoch: .zero)
        let known = Set(stored)
        #expect(
            StorageTask.compare(offer).read(from: store.reader, ring: try ring())
                == .missing(entries.indices.filter { !known.contains(entries[$0]) }))

        let changed = stored.map { OfferRequest.Entry(token: $0.token, hash: $0 == stored[1] ? 0 : $0.hash) }
        let shorter = stored.filter { $0 != stored[1] }
        for (listing, missing) in [
            (stored, []), (stored.filter { $0.token > stored[0].token }, []), (changed, [0]), (shorter, [0]),
        ] {
            let offer = OfferRequest(partition: offer.partition, entries: listing, epoch: .zero)
            let task = StorageTask.compareDigest(try #require(OfferDigest(of: offer)))
            #expect(task.read(from: store.reader, ring: try ring()) == .missing(missing))
        }
    }

    @Test func `a pull reports damaged partitions, and all partitions if records may be missing`() throws {
        let disk = VirtualFileSystem()
        let (store, engine) = try DamagedStoreTests.store(on: disk)
        for index in 0..<4 {
            try DamagedStoreTests.write("value", at: UInt64(index) << 59, to: store)
        }
        func damaged() throws -> [UInt32] {
            let request = PullRequest(partitions: .all(of: 32), from: 0, byteLimit: 1 << 16, epoch: .zero)
            let answer = StorageTask.pull(request, refused: .none(of: 32), heldCount: 32).read(
                from: store.reader, ring: try ring())
            guard case .pulled(let batch) = answer else { return [.max] }
            return batch.damaged.map(\.index)
        }
        #expect(try damaged() == [])
        try disk.damage("value", 2)
        #expect(try damaged() == [2])
        try engine.assumeLoss()
        #expect(try damaged() == Array(0..<32))
    }

    @Test func `a pull of large values returns batches that fit into a frame`() throws {
        let store = try store()
        let ring = try ring()
        var generator = SeededGenerator(seed: 1)
        var value = ByteBuffer()
        for _ in 0..<(300 << 7) {
            value.writeInteger(generator.next())
        }
        for index in 0..<80 {
            let key = ByteBuffer(string: "key-\(index)")
            // All keys are in the first partition.
            let write = ClientWrite(
                token: UInt64(index / 2), key: key, content: .value(value, contentType: ""), seeing: .everythingHere)
            _ = store.prepare(.write(write), wall: 1)
        }
        try store.commit()

        var keys: [String] = []
        var from: UInt64? = 0
        while let first = from {
            let request = PullRequest(
                partitions: .all(of: 32), from: first, byteLimit: HandoffLimits.batchBytes, epoch: .zero)
            let answer = StorageTask.pull(request, refused: .none(of: 32), heldCount: 32).read(
                from: store.reader, ring: ring)
            guard case .pulled(let batch) = answer else {
                Issue.record("\(answer)")
                return
            }
            var frame = ByteBuffer()
            HandoffResponse.pulled(batch).encode(into: &frame)
            #expect(frame.readableBytes < FrameHeader.defaultLengthLimit)
            // All keys of a token are in one batch. A single entry may exceed the limit.
            #expect(batch.entries.count <= 2)
            keys += batch.entries.map { String(buffer: $0.key) }
            #expect(batch.next.map { $0 > first } ?? true)
            from = batch.next
        }
        #expect(keys.count == 80)
        #expect(Set(keys).count == 80)
    }

    @Test func `the scrub finds a damaged value`() throws {
        let disk = VirtualFileSystem()
        let (store, _) = try DamagedStoreTests.store(on: disk)
        try DamagedStoreTests.write("value", at: 7, to: store)
        try disk.damage("value")
        _ = StorageTask.scrub(from: 0).read(from: store.reader, ring: try ring())
        #expect(store.reader.damagedRecords == 1)
    }

    @Test func `a full batch of the scrub ends before the first token that it has not read`() throws {
        let store = try store()
        try DamagedStoreTests.write(String(repeating: "x", count: HandoffLimits.batchBytes), at: 7, to: store)
        try DamagedStoreTests.write("value", at: 8, to: store)
        let answer = StorageTask.scrub(from: 0).read(from: store.reader, ring: try ring())
        let byteCount = store.reader.usage(of: 7...7).bytes
        #expect(answer == .scrubbed(through: 7, records: 1, byteCount: byteCount, isDigestWrong: false))
    }

    @Test func `a load counts entries that are gone, so that they are not requested forever`() throws {
        let answer = StorageTask.inspect(.load([.zero], byteLimit: 1)).read(from: try store().reader, ring: try ring())
        #expect(answer == .inspected(.loaded([], count: 1)))
    }

    @Test func `a failed read counts neither as damage nor as absence`() throws {
        let disk = VirtualFileSystem()
        let (store, _) = try DamagedStoreTests.store(on: disk)
        try DamagedStoreTests.write("value", at: 7, to: store)
        let stored = try #require(store.reader.entries(of: 7).first)
        let entry = OfferRequest.Entry(token: 7, hash: stored.hash)
        let key = try #require(try store.reader.object(of: stored)).key
        disk.setFaults { $0.operation == .read ? .error(code: FileSystemFault.inputOutputCode) : nil }
        for (task, answer): (StorageTask, StorageAnswer) in [
            (
                .loadEntries([entry, .zero], byteLimit: .max),
                .loaded([.failedRead, .gone], byteCount: stored.byteCount)
            ),
            (
                .loadHinted([HintEntry(key: key, token: 7, sequence: 1)], byteLimit: 1),
                .loaded([.failedRead], byteCount: 0)
            ),
            (.inspect(.load([.zero, entry, .zero], byteLimit: .max)), .inspected(.loaded([], count: 1))),
        ] {
            #expect(task.read(from: store.reader, ring: try ring()) == answer)
        }
    }

    @Test(arguments: 1...12)
    func `a copy is not described as damaged, whenever its disk recovers`(failures: Int) throws {
        let disk = VirtualFileSystem()
        let (store, _) = try DamagedStoreTests.store(on: disk)
        try DamagedStoreTests.write("value", at: 7, to: store)
        let reads = Atomic(0)
        disk.setFaults {
            $0.operation == .read && reads.add(1, ordering: .relaxed).oldValue < failures
                ? .error(code: FileSystemFault.inputOutputCode) : nil
        }
        let answer = StorageTask.inspect(.describe(token: 7)).read(from: store.reader, ring: try ring())
        if case .inspected(.described(let entries, let isDamaged, _, _)) = answer {
            #expect(entries.count == 1 && !isDamaged)
        } else {
            #expect(failures > 1, "a single failure is retried")
        }
    }

    @Test(arguments: [false, true])
    func `an absent key is described as damaged if records may be missing`(hasLoss: Bool) throws {
        let (store, engine) = try DamagedStoreTests.store(on: VirtualFileSystem())
        if hasLoss { try engine.assumeLoss() }
        let answer = StorageTask.inspect(.describe(token: 7)).read(from: store.reader, ring: try ring())
        #expect(answer == .inspected(.described([], isDamaged: hasLoss, hintRecipients: [])))
    }
}
