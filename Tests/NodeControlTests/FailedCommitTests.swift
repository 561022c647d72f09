import Causality
import Ring
import StateMachines
import Storage
import Testing
import VirtualDisk

@Suite struct FailedCommitTests {
    private static let node = NodeID(high: 1, low: 2)

    private func store(on fileSystem: VirtualFileSystem, hintLimit: Int = 1000) throws -> ObjectStore {
        try store(on: fileSystem, identity(on: fileSystem), hintLimit: hintLimit)
    }

    /// Creates the identity of a node on an empty disk.
    private func identity(on fileSystem: VirtualFileSystem) throws -> IdentityFile {
        try fileSystem.createDirectory("data")
        return try IdentityFile.create(
            NodeIdentity(node: Self.node, cluster: "virtual", partitions: 32, replicas: 3, clusterID: 7), in: "data",
            on: fileSystem)
    }

    private func reopened(on fileSystem: VirtualFileSystem) throws -> ObjectStore {
        try store(on: fileSystem, try #require(try IdentityFile.open(in: "data", on: fileSystem)), hintLimit: 1000)
    }

    private func store(
        on fileSystem: VirtualFileSystem, _ identity: IdentityFile, hintLimit: Int
    ) throws -> ObjectStore {
        try opened(on: fileSystem, identity, hintLimit: hintLimit).store
    }

    private func opened(
        on fileSystem: VirtualFileSystem, _ identity: IdentityFile, hintLimit: Int
    ) throws -> (store: ObjectStore, engine: LogEngine) {
        var log = LogEngine.Configuration()
        log.segmentByteCount = 1 << 16
        log.preallocationByteCount = 1 << 14
        log.reservedByteCount = 0
        let engine = try LogEngine(fileSystem, directory: "data/store", configuration: log)
        let store = try ObjectStore(
            engine: engine, identity: identity,
            configuration: ObjectStore.Configuration(hintLimit: hintLimit, tokenSpace: TokenSpace(partitionCount: 32)))
        return (store, engine)
    }

    private func write(_ value: String, to store: ObjectStore) -> (object: Object, dot: Dot)? {
        let write = ClientWrite(
            token: 7, key: ByteBuffer(string: "key"),
            content: .value(ByteBuffer(string: value), contentType: ""), seeing: .everythingHere)
        guard case .written(let object, let dot) = store.prepare(.write(write), wall: 1) else { return nil }
        return (object, dot)
    }

    @Test(arguments: [FileSystemCall.Operation.write, .dataSync])
    func `the dot of a write that a failed commit has lost is not used again`(
        _ operation: FileSystemCall.Operation
    ) throws {
        let fileSystem = VirtualFileSystem()
        let store = try store(on: fileSystem)
        try #require(write("1", to: store) != nil)
        try store.commit()

        fileSystem.setFaults { call in
            call.operation == operation && call.path.contains("segment")
                ? .error(code: FileSystemFault.inputOutputCode) : nil
        }
        // The write was sent to the other replicas before the commit failed.
        let lost = try #require(write("2", to: store))
        #expect(throws: StorageFailure.self) { try store.commit() }
        fileSystem.setFaults(nil)
        try store.probe()

        let next = try #require(write("3", to: store))
        try store.commit()
        #expect(next.dot != lost.dot)
        var replica = lost.object
        replica.merge(next.object)
        #expect(replica.siblings.contains { $0.dot == next.dot && $0.content.byteCount == 1 })
        #expect(!lost.object.covers(next.object))
    }

    /// An object of another node.
    private let other: Object = {
        var object = Object()
        object.write(
            .value(ByteBuffer(string: "other"), contentType: ""), expiry: 0,
            timestamp: HybridTimestamp(milliseconds: 1), seeing: .everythingHere,
            as: ActorID(node: NodeID(high: 5, low: 6), epoch: 1))
        return object
    }()

    private func failCommit(of store: ObjectStore, on fileSystem: VirtualFileSystem) {
        fileSystem.setFaults { call in
            call.operation == .write && call.path.contains("segment")
                ? .error(code: FileSystemFault.inputOutputCode) : nil
        }
        #expect(throws: StorageFailure.self) { try store.commit() }
        fileSystem.setFaults(nil)
    }

    /// Other replicas may have the writes that this store lost. Without them, it could exceed the limit of siblings.
    @Test func `after a failed batch, no write is coordinated until a batch was stored`() throws {
        let fileSystem = VirtualFileSystem()
        let store = try store(on: fileSystem)
        try #require(write("1", to: store) != nil)
        failCommit(of: store, on: fileSystem)

        let next = ClientWrite(
            token: 7, key: ByteBuffer(string: "key"), content: .tombstone, seeing: .everythingHere)
        guard case .refused(.storage(.inputOutput)) = store.prepare(.write(next), wall: 1) else {
            Issue.record("a write is coordinated")
            return
        }
        // The next commit probes the disk. A failed probe is not reported, but writes are still rejected.
        fileSystem.setFaults { call in
            call.operation == .write && call.path.contains("segment")
                ? .error(code: FileSystemFault.inputOutputCode) : nil
        }
        try store.commit()
        fileSystem.setFaults(nil)
        #expect(write("2", to: store) == nil)
        // Now the probe succeeds. The commit has nothing else to write.
        #expect(!store.isBatchEmpty)
        try store.commit()
        #expect(write("3", to: store) != nil)

        failCommit(of: store, on: fileSystem)
        #expect(store.prepare(.merge(token: 7, key: next.key, object: other), wall: 1) == .accepted)
        #expect(write("4", to: store) == nil)
        try store.commit()
        #expect(write("5", to: store) != nil)
    }

    /// A full disk may still have space for a smaller batch.
    @Test func `a batch that is smaller than the failed one does not end the failure`() throws {
        let fileSystem = VirtualFileSystem()
        let store = try store(on: fileSystem)
        try #require(write(String(repeating: "1", count: 5000), to: store) != nil)
        failCommit(of: store, on: fileSystem)
        #expect(store.prepare(.merge(token: 7, key: ByteBuffer(string: "key"), object: other), wall: 1) == .accepted)
        try store.commit()
        #expect(store.failing != nil)
        #expect(write("2", to: store) == nil)
        // The commit probes the disk with the size of the failed batch. A failed probe is not reported.
        fileSystem.setFaults { call in
            call.operation == .write && call.path.contains("segment")
                ? .error(code: FileSystemFault.inputOutputCode) : nil
        }
        try store.commit()
        #expect(store.failing != nil)
        #expect(write("3", to: store) == nil)
        fileSystem.setFaults(nil)
        try store.commit()
        #expect(store.failing == nil)
        #expect(write("4", to: store) != nil)
        try store.commit()
        // The probe has left no record.
        #expect(store.dirtyPartitions.isEmpty)
        #expect(store.reader.usage(of: 0...UInt64.max).records == 1)
    }

    @Test func `a mark whose commit failed is written with the next one`() throws {
        let fileSystem = VirtualFileSystem()
        let owner = NodeID(high: 3, low: 4)
        do {
            let store = try store(on: fileSystem, hintLimit: 0)
            guard
                case .partitionDirtied = store.prepare(
                    .hint(recipient: owner, token: 7, key: ByteBuffer(string: "key")), wall: 1)
            else {
                Issue.record("no mark, although no hint can be stored")
                return
            }
            failCommit(of: store, on: fileSystem)
            #expect(store.dirtyPartitions.map(\.recipient) == [owner])
            // Any batch stores the mark.
            #expect(
                store.prepare(.merge(token: 7, key: ByteBuffer(string: "key"), object: other), wall: 1) == .accepted)
            try store.commit()
        }
        fileSystem.endProcess()
        let again = try reopened(on: fileSystem)
        #expect(again.dirtyPartitions.map(\.recipient) == [owner])
    }

    @Test func `hints of a failed commit are replaced by a mark on their partition`() throws {
        let fileSystem = VirtualFileSystem()
        let owner = NodeID(high: 3, low: 4)
        do {
            let store = try store(on: fileSystem)
            for key in ["a", "b"] {
                #expect(
                    store.prepare(.hint(recipient: owner, token: 7, key: ByteBuffer(string: key)), wall: 1)
                        == .accepted)
            }
            failCommit(of: store, on: fileSystem)
            let ranges = store.takePartitionsOfLostHints()
            #expect(ranges.map(\.recipient) == [owner])
            #expect(store.takePartitionsOfLostHints().isEmpty)
            #expect(store.dirtyPartitions == ranges)
            try store.commit()
        }
        fileSystem.endProcess()
        #expect(try reopened(on: fileSystem).dirtyPartitions.map(\.recipient) == [owner])
    }

    @Test func `the dot of a lost write is not used again after a clean stop`() throws {
        let fileSystem = VirtualFileSystem()
        let identity = try self.identity(on: fileSystem)
        var (store, engine) = try opened(on: fileSystem, identity, hintLimit: 1000)
        try #require(write("1", to: store) != nil)
        try store.commit()
        fileSystem.setFaults { call in
            call.operation == .write && call.path.contains("segment")
                ? .error(code: FileSystemFault.inputOutputCode) : nil
        }
        let lost = try #require(write("2", to: store))
        #expect(throws: StorageFailure.self) { try store.commit() }
        fileSystem.setFaults(nil)
        try engine.close()
        fileSystem.endProcess()

        let again = try #require(try IdentityFile.open(in: "data", on: fileSystem))
        (store, engine) = try opened(on: fileSystem, again, hintLimit: 1000)
        let next = try #require(write("3", to: store))
        #expect(next.dot != lost.dot)
        #expect(!lost.object.covers(next.object))
    }

    /// A clean stop only tells that no dot of its own run is missing. It does not tell anything about earlier runs.
    @Test func `the dot of a lost write is not used again after an unclean stop and a clean one`() throws {
        let fileSystem = VirtualFileSystem()
        let identity = try self.identity(on: fileSystem)
        var (store, engine) = try opened(on: fileSystem, identity, hintLimit: 1000)
        try #require(write("1", to: store) != nil)
        try store.commit()
        // The write was sent to the other replicas before the power failure.
        let lost = try #require(write("2", to: store))
        var generator = SeededGenerator(seed: 1)
        fileSystem.crash(using: &generator)

        for _ in 0..<2 {
            let again = try #require(try IdentityFile.open(in: "data", on: fileSystem))
            (store, engine) = try opened(on: fileSystem, again, hintLimit: 1000)
            try engine.close()
            fileSystem.endProcess()
        }
        let last = try #require(try IdentityFile.open(in: "data", on: fileSystem))
        let next = try #require(write("3", to: try opened(on: fileSystem, last, hintLimit: 1000).store))
        #expect(next.dot != lost.dot)
        #expect(!lost.object.covers(next.object))
    }

    /// The delivered hint belongs to an earlier write than the added one.
    @Test func `dropping a delivered hint keeps a newer one that was added in the same batch`() throws {
        let fileSystem = VirtualFileSystem()
        let identity = try self.identity(on: fileSystem)
        let (store, engine) = try opened(on: fileSystem, identity, hintLimit: 1000)
        let owner = NodeID(high: 3, low: 4)
        let key = ByteBuffer(string: "key")
        _ = store.prepare(.hint(recipient: owner, token: 7, key: key), wall: 1)
        try store.commit()
        let entries = engine.scan(.hints, tokens: 0...UInt64.max, after: nil, limit: 10)
        let sequence = try #require(try engine.read(entries, in: .hints).first??.sequence)
        _ = store.prepare(.hint(recipient: owner, token: 7, key: key), wall: 1)
        _ = store.prepare(.dropHint(recipient: owner, token: 7, key: key, sequence: sequence), wall: 1)
        try store.commit()
        #expect(engine.usage(of: .hints, tokens: 0...UInt64.max).records == 1)
    }
}
