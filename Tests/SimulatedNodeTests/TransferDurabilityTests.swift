import Causality
import Hashing
import NodeControl
import NodeRequests
import ReplicaSync
import Ring
import SimulatedNode
import StateMachines
import Storage
import Synchronization
import Testing
import VirtualDisk

/// Another node drops its copy because of these answers, so they must hold after a power cut, whatever the durability
/// of clients' writes is.
@Suite struct TransferDurabilityTests {
    private struct Node {
        let disk = VirtualFileSystem()
        let ring: RingConfiguration
        let identity: IdentityFile
        let store: ObjectStore
        let entry: TransferEntry

        var token: UInt64 { ring.tokenSpace.token(of: entry.key).value }

        init(_ durability: Durability) throws {
            ring = try #require(RingConfiguration(partitions: 32, replicas: 1))
            try disk.createDirectory("data")
            identity = try IdentityFile.create(
                NodeIdentity(node: NodeID(high: 1, low: 2), cluster: "c", partitions: 32, replicas: 1, clusterID: 7),
                in: "data", on: disk)
            store = try ObjectStore(
                engine: try Self.engine(on: disk), identity: identity,
                configuration: ObjectStore.Configuration(durability: durability, tokenSpace: ring.tokenSpace))
            var object = Object()
            object.write(
                .value(ByteBuffer(string: "milk"), contentType: ""), timestamp: .zero, seeing: .everythingHere,
                as: ActorID(node: NodeID(high: 9, low: 9), epoch: 1))
            entry = TransferEntry(key: ByteBuffer(string: "cart"), object: object)
        }

        static func engine(on disk: VirtualFileSystem) throws -> LogEngine {
            var log = LogEngine.Configuration()
            log.preallocationByteCount = 4 << 10
            return try LogEngine(disk, directory: "data/store", configuration: log)
        }

        func perform(_ task: StorageTask) -> StorageAnswer? {
            final class Box: Sendable { let answer = Mutex<StorageAnswer?>(nil) }
            let box = Box()
            var queue = StoreQueue(ring: ring)
            _ = queue.submit(.task(task) { answer in box.answer.withLock { $0 = answer } })
            var pass = queue.takeAll()
            while pass.prepare(on: store, identity, time: CommonTime(1), clock: { .zero }) {
                var failure: StorageFailure?
                do throws(StorageFailure) { try store.commit() } catch { failure = error }
                for read in pass.finish(failure, on: store) {
                    read.completion(read.task.read(from: store.reader, ring: ring))
                }
            }
            return box.answer.withLock { $0 }
        }

        /// Stores the entry as a read repair does, and returns the comparison that a former owner then asks for.
        func storeUnsynced() throws -> StorageTask {
            _ = store.prepare(.merge(token: token, key: entry.key, object: entry.object, generation: .first), wall: 1)
            try store.commit()
            let scanned = perform(.scan(.all(of: 32), from: 0, limit: 10))
            guard case .scanned(let entries, _) = scanned, entries.count == 1 else { throw CancellationError() }
            return .compare(
                OfferRequest(partition: ring.tokenSpace.partition(of: token), entries: entries, epoch: .zero))
        }

        func failSyncs() {
            disk.setFaults { $0.operation == .dataSync ? .error(code: FileSystemFault.inputOutputCode) : nil }
        }

        func hasEntryAfterPowerCut(seed: UInt64) throws -> Bool {
            var generator = SeededGenerator(seed: seed)
            disk.crash(using: &generator)
            let reopened = try ObjectStore(
                engine: try Self.engine(on: disk), identity: identity,
                configuration: ObjectStore.Configuration(tokenSpace: ring.tokenSpace))
            return try reopened.reader.read(token: token, key: entry.key) == entry.object
        }
    }

    @Test(arguments: [Durability.interval, .none], 0..<UInt64(8))
    func `entries that were delivered survive a power cut`(durability: Durability, seed: UInt64) throws {
        let node = try Node(durability)
        #expect(node.perform(.merge([node.entry])) == .done)
        #expect(try node.hasEntryAfterPowerCut(seed: seed))
    }

    @Test(arguments: [Durability.interval, .none], 0..<UInt64(8))
    func `entries that were confirmed survive a power cut`(durability: Durability, seed: UInt64) throws {
        let node = try Node(durability)
        #expect(node.perform(try node.storeUnsynced()) == .missing([]))
        #expect(try node.hasEntryAfterPowerCut(seed: seed))
    }

    @Test func `the tasks that promise the disk fail with its sync, and others do not sync`() throws {
        for index in 0..<6 {
            let node = try Node(.interval)
            guard case .compare(let offer) = try node.storeUnsynced() else { throw CancellationError() }
            let tasks: [(StorageTask, StorageAnswer)] = [
                (.compare(offer), .failed), (.compareDigest(try #require(OfferDigest(of: offer))), .failed),
                (.merge([node.entry]), .failed), (.mergeBulk(EncodedEntries([node.entry]), of: .all(of: 32)), .failed),
                (.reaping(.quarantine([node.entry])), .failed), (.commitOnly, .done),
            ]
            node.failSyncs()
            #expect(node.perform(tasks[index].0) == tasks[index].1, "task \(index)")
        }
    }

    @Test func `entries whose sync has failed are not listed as known`() throws {
        let node = try Node(.interval)
        _ = try node.storeUnsynced()
        node.failSyncs()
        #expect(
            node.perform(.merge([TransferEntry(key: ByteBuffer(string: "other"), object: node.entry.object)]))
                == .failed)
        #expect(node.store.reader.usage(of: 0...UInt64.max).records == 1)
    }
}
