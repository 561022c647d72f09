import Causality
import Hashing
import ReplicaSync
import Ring
import StateMachines
import Storage
import Testing
import VirtualDisk

@testable import ClusterBackup

/// The store of a member on a virtual disk.
struct TestMember {
    let id: NodeID
    let disk = VirtualFileSystem()
    let engine: LogEngine
    let store: ObjectStore
    let keeper: SnapshotKeeper

    init(_ id: NodeID, _ ring: RingConfiguration, reserve: Int = 0) throws {
        self.id = id
        var log = LogEngine.Configuration()
        (log.segmentByteCount, log.preallocationByteCount, log.reservedByteCount) = (16 << 10, 4 << 10, reserve)
        log.seed = id.low
        try disk.createDirectory("data")
        let identity = NodeIdentity(
            node: id, cluster: "test", partitions: UInt32(ring.partitions), replicas: UInt32(ring.replicas),
            clusterID: ring.clusterID, hash: ring.hash)
        engine = try LogEngine(disk, directory: "data/store", configuration: log)
        store = try ObjectStore(
            engine: engine, identity: try IdentityFile.create(identity, in: "data", on: disk),
            configuration: ObjectStore.Configuration(tokenSpace: ring.tokenSpace))
        keeper = SnapshotKeeper(of: store.reader, in: "data", on: disk)
    }

    func token(_ key: ByteBuffer) -> UInt64 { store.tokenSpace.token(of: key).value }

    func apply(_ operations: [StoreOperation]) throws {
        for operation in operations { try #require(store.prepare(operation, wall: 1) == .accepted) }
        try store.commit()
    }

    /// Coordinates a write, or a delete if there is no value, and returns the object for the other replicas.
    @discardableResult
    func write(_ key: String, _ value: String?) throws -> Object {
        let key = ByteBuffer(string: key)
        let content = value.map { Sibling.Content.value(ByteBuffer(string: $0), contentType: "") } ?? .tombstone
        _ = store.prepare(
            .write(ClientWrite(token: token(key), key: key, content: content, seeing: .everythingHere)), wall: 1)
        try store.commit()
        return try #require(try store.reader.read(token: token(key), key: key))
    }

    func values(of key: String) throws -> [String] {
        let key = ByteBuffer(string: key)
        return try store.reader.read(token: token(key), key: key)?.texts ?? []
    }

    func quarantinedValues() throws -> [String] {
        let entries = store.reader.page(of: .quarantine, tokens: 0...UInt64.max, limit: 10).entries
        return try store.reader.objects(of: entries, in: .quarantine).flatMap { $0?.object.texts ?? [] }
    }

    func snapshot(_ id: UInt64 = 1) throws -> StoreSnapshot {
        let response = keeper.perform(.take, on: id, at: .zero)
        let snapshot: StoreSnapshot? = if case .snapshot(let snapshot) = response { snapshot } else { nil }
        return try #require(snapshot, "\(response)")
    }

    /// Answers a request of a restore as a node does.
    func serve(_ request: BackupRequest, in ring: HashRing) throws -> BackupResponse {
        switch request.operation {
        case .merge(let entries, let generation):
            switch store.reader.admit(entries, heldKeys: request.heldKeys, readUnder: generation, at: id, in: ring) {
            case .reject(let response): return response
            case .merge(let entries):
                try apply(
                    entries.map {
                        .merge(token: token($0.key), key: $0.key, object: $0.object, generation: $0.generation)
                    })
            }
        case .contexts(let keys): return store.reader.contexts(of: keys, in: ring.tokenSpace)
        case .quarantine(let entries):
            try apply(entries.map { .reaping(.quarantine(token: token($0.key), key: $0.key, object: $0.object)) })
        case .describe, .snapshot: Issue.record("a restore has sent \(request)")
        }
        return .done
    }
}

/// Members that all own and hold every partition.
struct TestCluster {
    let members: [TestMember]
    private let configuration: RingConfiguration

    init(_ count: Int = 3, id: UInt64 = 1, partitions: Int = 8, hash: KeyHash = .murmur3) throws {
        let ring = try #require(RingConfiguration(partitions: partitions, replicas: count, clusterID: id, hash: hash))
        configuration = ring
        members = try (1...count).map { try TestMember(NodeID(high: id, low: UInt64($0)), ring) }
    }

    var description: ClusterDescription {
        let records = members.map {
            Member(
                id: $0.id, name: "n\($0.id.low)", host: "127.0.0.1", port: 7400, state: .up,
                holdings: .all(of: configuration.partitions))
        }
        return ClusterDescription(
            name: "test", configuration: configuration, membership: Membership(records), reporter: members[0].id,
            generation: members[0].store.reader.generation, time: 1)
    }

    /// Writes a key, or deletes it, at some members or at all.
    func write(_ key: String, _ value: String?, at indices: [Int]? = nil) throws {
        let replicas = indices?.map { members[$0] } ?? members
        let (object, key) = (try replicas[0].write(key, value), ByteBuffer(string: key))
        for member in replicas.dropFirst() {
            try member.apply([
                .merge(token: member.token(key), key: key, object: object, generation: description.generation)
            ])
        }
    }

    /// Deletes a key, advances four generations, and removes the tombstone.
    func deleteAndReap(_ key: String) throws {
        try write(key, nil)
        let goal = description.generation.advanced(by: 4)
        for member in members {
            let entry = try #require(member.store.reader.entries(of: member.token(ByteBuffer(string: key))).first)
            try member.apply([.reaping(.enter(goal)), .reaping(.reap(token: entry.token, hash: entry.hash))])
        }
    }

    /// Backs up some members or all. Returns the manifest, and the number of segments that were copied.
    @discardableResult
    func backUp(into directory: BackupDirectory, _ indices: [Int]? = nil) throws -> (BackupManifest, copied: Int) {
        var copied = 0
        let copies = try (indices?.map { members[$0] } ?? members).map { member in
            let snapshot = try member.snapshot()
            let files = try snapshot.segments.map { segment in
                if let file = directory.existingFile(of: segment, at: member.id) { return file }
                var copy = try SegmentCopy(of: segment, at: member.id, in: directory)
                while let next = copy.nextChunk,
                    case .bytes(let chunk) = member.keeper.perform(next.action, on: 1, at: .zero)
                {
                    try copy.append(chunk)
                }
                copied += 1
                return try copy.finish()
            }
            return BackupManifest.MemberCopy(of: member.id, snapshot, files: files)
        }
        let manifest = BackupManifest(cluster: description, scope: nil, members: copies)
        try directory.commit(manifest)
        return (manifest, copied)
    }

    /// Restores entries while some members are down. Returns `nil` if a step lacks a majority.
    func restore(_ entries: [TransferEntry], _ course: RestoreCourse, down: Set<Int> = []) throws -> RestoreBatch.Tally?
    {
        let ring = description.makeRing()
        var batch = RestoreBatch(entries, on: course, quarantineMember: members[0].id)
        while !batch.isDone {
            let responses = try batch.requests(in: ring).map { request in
                let index = try #require(members.firstIndex { $0.id == request.member })
                return down.contains(index) ? .failed("it is down") : try members[index].serve(request, in: ring)
            }
            switch batch.advance(with: responses, in: ring) {
            case .advanced: break
            case .lacksQuorum: return nil
            case .tooOld: batch.turnToQuarantine()
            }
        }
        return batch.tally
    }
}

extension RestoreBatch {
    init(
        _ entries: [TransferEntry], on course: RestoreCourse = .mergeRegardlessOfReaping,
        quarantineMember: NodeID = .zero
    ) {
        self.init(entries, on: course, quarantineMember: quarantineMember, time: 1, entryBytes: 15 << 20)
    }

    /// Handles the responses to the requests, in their order.
    mutating func advance(with responses: [BackupResponse], in ring: HashRing) -> Outcome {
        advance(with: RestoreReplies(of: requests(in: ring).map(\.member), responses), in: ring)
    }
}

extension BackupDirectory {
    init(on disk: VirtualFileSystem = VirtualFileSystem()) throws {
        try self.init(at: "backup", on: disk, creating: true)
    }

    /// Returns all entries of the backup.
    func entries(damaged: Set<NodeID> = []) throws -> [TransferEntry] {
        var reader = try BackupReader(try #require(try manifest()), in: self, damaged: damaged)
        var entries: [TransferEntry] = []
        while let batch = try reader.nextBatch() { entries += batch }
        #expect(reader.bytesRead == reader.byteCount)
        return entries
    }

    /// Returns the values of each key of the backup. Traps if a key comes twice.
    func values(damaged: Set<NodeID> = []) throws -> [String: [String]] {
        Dictionary(uniqueKeysWithValues: try entries(damaged: damaged).map { ($0.key.text, $0.object.texts) })
    }
}

extension Object {
    var texts: [String] {
        siblings.compactMap { if case .value(let bytes, _) = $0.content { bytes.text } else { nil } }.sorted()
    }
}

extension ByteBuffer {
    var text: String { String(decoding: readableBytesView, as: UTF8.self) }
}
