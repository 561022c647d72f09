import Causality
import NodeRequests
import ReplicaSync
import Ring
import StateMachines
import Storage
import Testing
import VirtualDisk

/// Records the reports to a shard. `@unchecked Sendable`, because only one thread uses it.
private final class Recorder: StoreClient, @unchecked Sendable {
    var events: [String] = []
    var expiries: [UInt64] = []

    func prepared(_ results: [(CallID, PreparedOperation)]) {
        for (call, result) in results {
            switch result {
            case .written(let object, _):
                events.append("prepared \(call.rawValue)")
                expiries += object.siblings.map(\.expiry)
            case .refused: events.append("refused \(call.rawValue)")
            case .partitionDirtied(let range):
                events.append("marked \(range.partition.index) for \(range.recipient.low)")
            case .accepted: events.append("accepted \(call.rawValue)")
            }
        }
    }

    func committed(_ calls: [CallID], _ failure: StorageFailure?) {
        events.append(
            "\(failure == nil ? "stored" : "failed") " + calls.map { "\($0.rawValue)" }.joined(separator: " "))
    }
}

@Suite struct StorePassTests {
    private let disk = VirtualFileSystem()
    private let identity: IdentityFile
    private let store: ObjectStore
    private let recorder = Recorder()
    private var queue: StoreQueue

    init() throws {
        let ring = try #require(RingConfiguration(partitions: 32, replicas: 3))
        try disk.createDirectory("data")
        identity = try IdentityFile.create(
            NodeIdentity(node: NodeID(high: 1, low: 2), cluster: "c", partitions: 32, replicas: 3, clusterID: 7),
            in: "data", on: disk)
        var log = LogEngine.Configuration()
        log.preallocationByteCount = 4 << 10
        store = try ObjectStore(
            engine: try LogEngine(disk, directory: "data/store", configuration: log), identity: identity,
            configuration: ObjectStore.Configuration(tokenSpace: TokenSpace(partitionCount: 32)))
        queue = StoreQueue(ring: ring)
    }

    private func write(_ number: Int) -> StoreQueue.Operation {
        StoreQueue.Operation(
            call: CallID(rawValue: UInt64(number)),
            operation: .write(
                ClientWrite(
                    token: UInt64(number), key: ByteBuffer(string: "key\(number)"),
                    content: .value(ByteBuffer(string: "v"), contentType: ""), seeing: .everythingHere)))
    }

    @Test mutating func `a time to live counts from the latest time that may be right`() throws {
        let key = ByteBuffer(string: "k")
        let write = ClientWrite(
            token: 1, key: key, content: .value(key, contentType: ""), seeing: .everythingHere,
            expiry: .after(milliseconds: 50))
        _ = queue.submit([StoreQueue.Operation(call: CallID(rawValue: 1), operation: .write(write))], from: recorder)
        var pass = queue.takeAll()
        _ = pass.prepare(on: store, identity, time: CommonTime(1000, .disputed(by: 700)), clock: { .zero })
        #expect(recorder.expiries == [1750])
    }

    /// Stores everything that waits, with two operations per commit. The commits with the numbers in `failing` fail.
    private mutating func storeAll(failing: Set<Int> = []) {
        var limits = StorePass.Limits()
        limits.operations = 2
        var pass = queue.takeAll()
        var number = 0
        while pass.prepare(on: store, identity, time: CommonTime(1), clock: { .zero }, limits: limits) {
            number += 1
            if failing.contains(number) {
                disk.setFaults { call in
                    call.operation == .dataSync ? .error(code: FileSystemFault.inputOutputCode) : nil
                }
            }
            var failure: StorageFailure?
            do throws(StorageFailure) { try store.commit() } catch { failure = error }
            disk.setFaults(nil)
            _ = queue.release(pass.admitted)
            for read in pass.finish(failure, on: store) { read.completion(.missing([])) }
        }
    }

    @Test mutating func `operations are prepared, committed and reported in batches`() {
        let refused = queue.submit((1...5).map { write($0) }, from: recorder)
        #expect(refused.isEmpty)
        storeAll()
        #expect(
            recorder.events == [
                "prepared 1", "prepared 2", "stored 1 2", "prepared 3", "prepared 4", "stored 3 4", "prepared 5",
                "stored 5",
            ])
        #expect(queue.isEmpty && queue.admission.operations == 0 && queue.admission.bytes == 0)
    }

    @Test mutating func `if a commit fails, exactly the tasks with operations in its batch fail`() throws {
        let log = Recorder()
        func merges(_ count: Int, _ name: String) -> StoreQueue.Work {
            let entries = (0..<count).map { number in
                var object = Object()
                object.write(
                    .value(ByteBuffer(string: "v"), contentType: ""), timestamp: .zero, seeing: .everythingHere,
                    as: ActorID(node: NodeID(high: 9, low: 9), epoch: 1))
                return TransferEntry(key: ByteBuffer(string: "\(name)\(number)"), object: object)
            }
            return .task(.merge(entries)) { log.events.append("\(name) \($0 == .done ? "done" : "failed")") }
        }
        // The first commit of a store creates the segment file.
        _ = queue.submit([write(100)], from: Recorder())
        storeAll()
        let offer = OfferRequest(partition: PartitionID(index: 0), entries: [], epoch: .zero)
        let reading = StoreQueue.Work.task(.compare(offer)) { log.events.append("read \($0 == .missing([]))") }
        for work in [merges(1, "first"), merges(3, "second"), merges(1, "third"), reading] {
            let isAccepted = queue.submit(work)
            #expect(isAccepted)
        }
        storeAll(failing: [1])
        #expect(log.events == ["first failed", "second failed", "third done", "read true"])
    }

    @Test mutating func `a rejected hint marks its partition`() {
        queue.admission.operationLimit = 1
        queue.admission.hintReserve = 0
        let owner = NodeID(high: 0, low: 5)
        let hints = [UInt64(3) << 59, (UInt64(3) << 59) + 1, UInt64(7) << 59].enumerated().map { index, token in
            StoreQueue.Operation(
                call: CallID(rawValue: UInt64(10 + index)),
                operation: .hint(recipient: owner, token: token, key: ByteBuffer(string: "k")))
        }
        let refused = queue.submit([write(1)] + hints, from: recorder)
        #expect(refused.map(\.0.rawValue) == [10, 11, 12] && refused.allSatisfy { $0.1 == .busy })
        #expect(queue.isRefusing)
        storeAll()
        #expect(recorder.events.prefix(2).sorted() == ["marked 3 for 5", "marked 7 for 5"])
        let later = queue.submit([write(2)], from: recorder)
        #expect(!queue.isRefusing && later.isEmpty)
        #expect(store.dirtyPartitions.map(\.partition.index) == [3, 7])
    }

    @Test mutating func `a closed queue rejects everything`() {
        queue.isClosed = true
        let refused = queue.submit([write(1)], from: recorder)
        let isAccepted = queue.submit(.change { _, _ in })
        #expect(refused.map(\.1) == [.storage(.closed)] && !isAccepted && queue.isEmpty)
    }
}
