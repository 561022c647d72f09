import Causality
import Dispatch
import Logging
import NIOPosix
import NodeRequests
import ReplicaSync
import Ring
import StateMachines
import Storage
import StoreFixture
import Synchronization
import Testing
import VirtualDisk

@testable import NodeRuntime

/// Reports the operations that are stored.
private final class Shard: StoreClient {
    private let report: AsyncStream<UInt64>.Continuation?

    init(_ report: AsyncStream<UInt64>.Continuation? = nil) {
        self.report = report
    }

    func prepared(_ results: [(CallID, PreparedOperation)]) {}
    func committed(_ calls: [CallID], _ failure: StorageFailure?) {
        for call in calls where failure == nil { report?.yield(call.rawValue) }
    }
}

@Suite("Work that arrives while the disk does not answer", .serialized, .timeLimit(.minutes(1)))
struct StorageOrderTests {
    private let disk = VirtualFileSystem()
    private let storage: StorageRunner

    init() throws {
        let node = try StoreFixture(on: disk)
        storage = StorageRunner(store: node.store, home: node.home, engine: node.engine, observers: NodeObservers())
    }

    private func write(_ number: UInt64, bytes: Int = 1, for shard: Shard = Shard()) {
        let write = ClientWrite(
            token: number, key: ByteBuffer(integer: number),
            content: .value(ByteBuffer(repeating: 1, count: bytes), contentType: ""), seeing: .everythingHere)
        let operation = StoreQueue.Operation(call: CallID(rawValue: number), operation: .write(write))
        #expect(storage.submit([operation], from: shard).isEmpty)
    }

    /// Lets all calls of one kind to the segments wait. Returns a function that lets them continue.
    private func hold(_ operation: FileSystemCall.Operation) -> () -> Void {
        let gate = DispatchSemaphore(value: 0)
        disk.setFaults { call in
            guard call.operation == operation, call.path.contains("segment") else { return nil }
            gate.wait()
            gate.signal()
            return nil
        }
        return { gate.signal() }
    }

    @Test("A pull contains the writes that were submitted before it")
    func pull() async throws {
        write(1)
        _ = await withCheckedContinuation { done in storage.submit(.merge([])) { done.resume(returning: $0) } }
        let release = hold(.dataSync)
        write(2)
        let request = PullRequest(partitions: .all(of: 32), from: 0, byteLimit: 1 << 16, epoch: .zero)
        let (answers, report) = AsyncStream.makeStream(of: StorageAnswer.self)
        storage.submit(.pull(request, refused: .none(of: 32), heldCount: 32)) { report.yield($0) }
        // Other reads do not wait for the write.
        _ = await withCheckedContinuation { done in
            storage.read(token: 9, key: ByteBuffer(string: "absent")) { done.resume(returning: $0) }
        }
        release()
        guard case .pulled(let batch)? = await answers.first(where: { _ in true }) else {
            Issue.record("the pull failed")
            return
        }
        #expect(batch.entries.map(\.key) == [1, 2].map { ByteBuffer(integer: UInt64($0)) })
        await storage.close()
    }

    @Test("Reads that were rejected because too many waited do not count among those that wait")
    func rejectedReads() async throws {
        write(1)
        _ = await withCheckedContinuation { done in storage.submit(.merge([])) { done.resume(returning: $0) } }
        var rejected: [Int] = []
        for excess in [1000, 0] {
            let release = hold(.read)
            let (results, report) = AsyncStream.makeStream(of: Bool.self)
            for _ in 0..<StorageRunner.readLimit + excess {
                storage.read(token: 1, key: ByteBuffer(integer: UInt64(1))) { report.yield($0 == .failure(.busy)) }
            }
            release()
            var isBusy: [Bool] = []
            for await result in results.prefix(StorageRunner.readLimit + excess) { isBusy.append(result) }
            rejected.append(isBusy.count { $0 })
        }
        #expect(rejected[0] == 1000)
        // The last reads of the first round may have reported their results, and still count.
        #expect(rejected[1] < 10)
        await storage.close()
    }

    @Test("A write that arrives while an idle store reclaims space is stored afterwards")
    func idleStore() async throws {
        let gate = DispatchSemaphore(value: 0)
        let (reclaiming, reached) = AsyncStream.makeStream(of: Void.self)
        // Only compaction deletes segments.
        disk.setFaults { call in
            guard call.operation == .unlink, call.path.contains("segment") else { return nil }
            reached.yield()
            gate.wait()
            gate.signal()
            return nil
        }
        for _ in 0..<40 { write(1, bytes: 2000) }
        for await _ in reclaiming.prefix(1) {}
        let (stored, report) = AsyncStream.makeStream(of: UInt64.self)
        write(2, for: Shard(report))
        gate.signal()
        // Without this, a failure would last until the time limit.
        MultiThreadedEventLoopGroup.singleton.next().scheduleTask(in: .seconds(10)) { report.yield(0) }
        #expect(await stored.first { _ in true } == 2)
        await storage.close()
    }
}
