import Causality
import Coordinator
import Foundation
import Logging
import NodeControl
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

/// A virtual disk whose reads and syncs wait while its gate is shut.
private final class HaltingFileSystem: FileSystem {
    let disk = VirtualFileSystem()
    let gate = Gate()

    /// Threads that call `pass()` wait while the gate is shut.
    final class Gate: Sendable {
        // Unchecked, because every access to the state holds the lock of its condition.
        private final class State: @unchecked Sendable {
            let condition = NSCondition()
            var isShut = false
            var waiting = 0
        }

        private let state = State()

        func shut() { change { $0.isShut = true } }
        func open() { change { $0.isShut = false } }

        func pass() {
            change { state in
                state.waiting += 1
                state.condition.broadcast()
                while state.isShut { state.condition.wait() }
                state.waiting -= 1
            }
        }

        func waitForThread() {
            change { state in
                while state.waiting == 0 { state.condition.wait() }
            }
        }

        private func change(_ body: (State) -> Void) {
            state.condition.withLock {
                body(state)
                state.condition.broadcast()
            }
        }
    }

    private final class File: StorageFile {
        let file: any StorageFile
        let gate: Gate

        init(_ file: any StorageFile, _ gate: Gate) {
            self.file = file
            self.gate = gate
        }

        func byteCount() throws(StorageFailure) -> Int { try file.byteCount() }
        func preallocate(_ byteCount: Int) throws(StorageFailure) { try file.preallocate(byteCount) }
        func write(_ pieces: [ByteBuffer], at offset: Int) throws(StorageFailure) {
            try file.write(pieces, at: offset)
        }
        func read(_ byteCount: Int, at offset: Int) throws(StorageFailure) -> ByteBuffer {
            gate.pass()
            return try file.read(byteCount, at: offset)
        }
        func readIfCached(_ byteCount: Int, at offset: Int) throws(StorageFailure) -> ByteBuffer? { nil }
        func dataSync() throws(StorageFailure) {
            gate.pass()
            try file.dataSync()
        }
    }

    func openFile(_ path: String) throws(StorageFailure) -> any StorageFile { File(try disk.openFile(path), gate) }
    func createFile(_ path: String) throws(StorageFailure) -> any StorageFile { File(try disk.createFile(path), gate) }
    func createDirectory(_ path: String) throws(StorageFailure) { try disk.createDirectory(path) }
    func list(_ directory: String) throws(StorageFailure) -> [String] { try disk.list(directory) }
    func rename(_ path: String, to newPath: String) throws(StorageFailure) { try disk.rename(path, to: newPath) }
    func link(_ path: String, to newPath: String) throws(StorageFailure) { try disk.link(path, to: newPath) }
    func unlink(_ path: String) throws(StorageFailure) { try disk.unlink(path) }
    func syncDirectory(_ path: String) throws(StorageFailure) { try disk.syncDirectory(path) }
    func lock(_ directory: String) throws(StorageFailure) -> any DirectoryLock { try disk.lock(directory) }
    func space(_ directory: String) throws(StorageFailure) -> DiskSpace { try disk.space(directory) }
}

/// Records what a shard is told.
private final class RecordingShard: StoreClient {
    struct Record: Sendable {
        var refused: [CallID: StoreRefusal] = [:]
        var marked: [DirtyPartition] = []
        var committed: [CallID: StorageFailure?] = [:]
        var order: [CallID] = []
        var dots: [Dot] = []
        /// The threads on which writes have got their dots.
        var threads: [pthread_t] = []
    }

    let record = Mutex(Record())

    func prepared(_ results: [(CallID, PreparedOperation)]) {
        record.withLock { record in
            for (call, result) in results {
                switch result {
                case .refused(let refusal): record.refused[call] = refusal
                case .partitionDirtied(let range): record.marked.append(range)
                case .written(_, let dot):
                    record.dots.append(dot)
                    record.threads.append(pthread_self())
                case .accepted: break
                }
            }
        }
    }

    func committed(_ calls: [CallID], _ failure: StorageFailure?) {
        record.withLock { record in
            for call in calls {
                record.committed[call] = .some(failure)
                record.order.append(call)
            }
        }
    }
}

@Suite("Operations that wait for the disk", .serialized, .timeLimit(.minutes(1)))
struct StorageRunnerTests {
    private static let owner = NodeID(high: 3, low: 4)

    private func runner(
        on fileSystem: HaltingFileSystem, policy: MaintenancePolicy = MaintenancePolicy()
    ) throws -> StorageRunner {
        var log = LogEngine.Configuration()
        log.reservedByteCount = 0
        log.preallocationByteCount = 1 << 16
        let node = try StoreFixture(on: fileSystem, log: log)
        return StorageRunner(
            store: node.store, home: node.home, engine: node.engine, policy: policy, observers: NodeObservers())
    }

    private func write(_ number: Int, bytes: Int = 1) -> StoreQueue.Operation {
        StoreQueue.Operation(
            call: CallID(rawValue: UInt64(number) + 1),
            operation: .write(
                ClientWrite(
                    token: UInt64(number), key: ByteBuffer(string: "key\(number)"),
                    content: .value(ByteBuffer(repeating: 1, count: bytes), contentType: ""),
                    seeing: .everythingHere)))
    }

    private func hint(_ number: Int, partition: UInt64 = 0) -> StoreQueue.Operation {
        StoreQueue.Operation(
            call: CallID(rawValue: UInt64(number) + 1),
            operation: .hint(
                recipient: Self.owner, token: partition << 59 + UInt64(number),
                key: ByteBuffer(string: "key\(number)")))
    }

    /// Waits until everything that was submitted earlier is done.
    private func finish(_ storage: StorageRunner) async -> StorageAnswer {
        await answer(to: .merge([]), storage)
    }

    private func answer(to task: StorageTask, _ storage: StorageRunner) async -> StorageAnswer {
        await withCheckedContinuation { done in
            storage.submit(task) { done.resume(returning: $0) }
        }
    }

    @Test("While the disk hangs, operations wait up to the limit, and further ones are rejected immediately")
    func hangingDisk() async throws {
        let fileSystem = HaltingFileSystem()
        let storage = try runner(on: fileSystem)
        let shard = RecordingShard()
        fileSystem.gate.shut()
        let limit = StoreAdmission().operationLimit
        #expect(storage.submit((0..<limit).map { write($0) }, from: shard).isEmpty)
        fileSystem.gate.waitForThread()
        let refused = storage.submit([write(limit), write(limit + 1)], from: shard)
        #expect(refused.map(\.0.rawValue) == [UInt64(limit) + 1, UInt64(limit) + 2])
        #expect(refused.allSatisfy { $0.1 == .busy })
        // Hints of writes that are already accepted are still admitted. Beyond a reserve, their partitions are marked
        // instead.
        #expect(storage.submit([hint(limit + 2)], from: shard).isEmpty)
        let hints = (1...StoreAdmission().hintReserve + 1).map { hint(limit + 2 + $0) }
        #expect(storage.submit(hints, from: shard).count == 2)
        #expect(storage.submit([hint(0, partition: 3)], from: shard).count == 1)

        fileSystem.gate.open()
        #expect(await finish(storage) == .done)
        shard.record.withLock { record in
            #expect(record.committed.count == limit + StoreAdmission().hintReserve)
            #expect(record.committed.values.allSatisfy { $0 == nil })
            let written = (0..<limit).map { UInt64($0) + 1 }
            let hinted = (0..<StoreAdmission().hintReserve).map { UInt64(limit + 3 + $0) }
            #expect(record.order.map(\.rawValue) == written + hinted)
            #expect(record.marked.map(\.recipient) == [Self.owner, Self.owner])
            #expect(record.marked.map(\.partition.index).sorted() == [0, 3])
        }
        #expect(storage.submit([write(limit)], from: shard).isEmpty)
        await storage.close()
    }

    /// Submits new keys until one is prepared by this thread, which shows that the store is lent. Returns the next key.
    private func borrow(_ storage: StorageRunner) async -> Int {
        for number in 1... {
            _ = await finish(storage)
            try? await Task.sleep(for: .milliseconds(1))
            let shard = RecordingShard()
            _ = storage.submit([write(number)], from: shard)
            guard shard.record.withLock({ $0.threads == [pthread_self()] }) || Task.isCancelled else { continue }
            _ = await finish(storage)
            #expect(shard.record.withLock { $0.order.count } == 1)
            return number + 1
        }
        return 0
    }

    @Test("An idle store is prepared by the thread that submits, which never waits for a commit")
    func lending() async throws {
        let fileSystem = HaltingFileSystem()
        let storage = try runner(on: fileSystem)
        let next = await borrow(storage)
        let shard = RecordingShard()
        fileSystem.gate.shut()
        _ = storage.submit([write(next)], from: shard)
        fileSystem.gate.waitForThread()
        _ = storage.submit([write(next + 1)], from: shard)
        #expect(shard.record.withLock { $0.dots.count == 1 && $0.committed.isEmpty })
        fileSystem.gate.open()
        await storage.close()
        #expect(shard.record.withLock { $0.order.map(\.rawValue) } == [UInt64(next) + 1, UInt64(next) + 2])
    }

    @Test("Threads that borrow a pacing store in turn issue each dot once, and a stop commits all that it took")
    func borrowers() async throws {
        let node = try StoreFixture(on: VirtualFileSystem())
        let storage = StorageRunner(store: node.store, home: node.home, engine: node.engine, observers: NodeObservers())
        storage.note(lag: 2_000_000)
        let (shard, sameKey) = (RecordingShard(), write(0).operation)
        let taken = await withTaskGroup(of: Int.self) { group in
            for thread in 0..<3 {
                group.addTask {
                    for number in 0... {
                        let call = CallID(rawValue: UInt64(3 * number + thread + 1))
                        let refused = storage.submit([.init(call: call, operation: sameKey)], from: shard)
                        guard refused.isEmpty else { return number }
                        if number % 4 == 3 { _ = await finish(storage) }
                        // The write thread has prepared the first write.
                        let borrowed = shard.record.withLock { all in all.threads.count { $0 != all.threads[0] } }
                        if thread == 0, borrowed >= 200 || Task.isCancelled { await storage.close() }
                        // The long sleeps let even a slow write thread become idle.
                        try? await Task.sleep(for: .microseconds(number % 4 == 3 ? 10_000 : 200))
                    }
                    return 0
                }
            }
            return await group.reduce(0, +)
        }
        shard.record.withLock { record in
            #expect(taken >= 200 && record.order.count == taken && record.committed.values.allSatisfy { $0 == nil })
            #expect(record.dots.map(\.counter) == Array(1...UInt64(taken)))
        }
    }

    @Test("Waiting operations are also limited in bytes, except for hints and for a single large operation")
    func byteLimit() {
        var admission = StoreAdmission()
        let (large, hint) = (write(0).operation, hint(0).operation)
        let limit = StoreAdmission().byteLimit
        var admitted = [2 * limit, 1].map { admission.admit(large, byteCount: $0) }
        admitted.append(admission.admit(hint, byteCount: 1))
        #expect(admitted == [true, false, true])
        admission.release(operations: 2, bytes: 2 * limit + 1)
        admitted = [limit - 1, 2, 1].map { admission.admit(large, byteCount: $0) }
        #expect(admitted == [true, false, true])
        admission.release(operations: 2, bytes: limit)

        let maximum = StoreAdmission().operationLimit + StoreAdmission().hintReserve
        admitted = (0...maximum).map { _ in admission.admit(hint, byteCount: 1) }
        #expect(admitted.firstIndex(of: false) == maximum)
    }

    @Test("A failed commit does not fail later ones, and marks each partition whose hints it has lost")
    func failedCommit() async throws {
        let fileSystem = HaltingFileSystem()
        let storage = try runner(on: fileSystem)
        // The first write creates a segment.
        #expect(storage.submit([write(100_000)], from: RecordingShard()).isEmpty)
        #expect(await finish(storage) == .done)
        let shard = RecordingShard()
        fileSystem.gate.shut()
        #expect(storage.submit([write(0)], from: shard).isEmpty)
        fileSystem.gate.waitForThread()
        let limit = StorePass.Limits().operations
        let operations = [hint(1)] + (2..<limit + 11).map { write($0) }
        #expect(storage.submit(operations, from: shard).isEmpty)
        let syncs = Mutex(0)
        fileSystem.disk.setFaults { call in
            guard call.operation == .dataSync, call.path.contains("segment") else { return nil }
            // The first sync belongs to the write that waits, the second to the first commit after it.
            let number = syncs.withLock { count in
                count += 1
                return count
            }
            return number == 2 ? .error(code: FileSystemFault.inputOutputCode) : nil
        }
        fileSystem.gate.open()
        #expect(await finish(storage) == .done)
        shard.record.withLock { record in
            #expect(record.committed.count == limit + 11)
            #expect(record.committed[CallID(rawValue: 1)] == .some(nil))
            let failed = record.committed.filter { $0.value != nil }.map { Int($0.key.rawValue) - 1 }
            #expect(failed.count == limit)
            #expect(failed.min() == 1 && failed.max() == limit)
            #expect(record.marked.map(\.recipient) == [Self.owner])
        }
        fileSystem.disk.setFaults(nil)
        // The failed operations no longer count: an operation of this size is only accepted if it is the only one.
        #expect(storage.submit([write(0, bytes: StoreAdmission().byteLimit)], from: RecordingShard()).isEmpty)
        await storage.close()
    }

    @Test("A task that takes several commits fails if any of them fails, not only the last")
    func failedTask() async throws {
        let fileSystem = HaltingFileSystem()
        let storage = try runner(on: fileSystem)
        #expect(storage.submit((0...StorePass.Limits().operations).map { hint($0) }, from: RecordingShard()).isEmpty)
        #expect(await finish(storage) == .done)
        let all = StorageTask.scanHints(Self.owner, from: 0, limit: StorePass.Limits().operations + 1)
        guard case .hints(let hints, next: _) = await answer(to: all, storage) else {
            Issue.record("the hints were not found")
            return
        }
        let isFirst = Atomic(true)
        fileSystem.disk.setFaults { call in
            guard call.operation == .write, call.path.contains("segment") else { return nil }
            let isHit = isFirst.exchange(false, ordering: .relaxed)
            return isHit ? .error(code: FileSystemFault.inputOutputCode) : nil
        }
        #expect(await answer(to: .dropHints(Self.owner, hints), storage) == .failed)
        await storage.close()
    }

    @Test("While a read waits for the disk, its event loop serves other requests")
    func eventLoop() async throws {
        let fileSystem = HaltingFileSystem()
        let cluster = try await LocalCluster(1) { configuration in
            configuration.fileSystem = fileSystem
            configuration.diskReserve = 512 << 10
            configuration.eventLoops = 1
        }
        let node = cluster.nodes[0]
        guard case .written = await node.put("key", "value") else {
            Issue.record("the put failed")
            return
        }
        fileSystem.gate.shut()
        let (responses, report) = AsyncStream.makeStream(of: KeyResponse.self)
        node.service.perform(.get(GetRequest(key: ByteBuffer(string: "key"))), via: .embedded) { report.yield($0) }
        fileSystem.gate.waitForThread()
        #expect(await node.serve(.get(GetRequest(key: ByteBuffer(string: "nothing")))) == .absent)
        fileSystem.gate.open()
        guard case .found? = await responses.first(where: { _ in true }) else {
            Issue.record("the read failed")
            return
        }
        await cluster.stop()
    }

    @Test("The disk counts as hanging once a write has lasted 20 seconds, and until it ends")
    func reportedHang() async throws {
        let before = Clock.now()
        let fileSystem = HaltingFileSystem()
        let storage = try runner(on: fileSystem)
        fileSystem.gate.shut()
        #expect(storage.submit([write(0)], from: RecordingShard()).isEmpty)
        fileSystem.gate.waitForThread()
        let later = Clock.now().advanced(by: .seconds(20))
        #expect(!storage.disk.reading(at: before.advanced(by: .seconds(19))).isHanging)
        #expect(storage.disk.reading(at: later).isHanging)
        fileSystem.gate.open()
        #expect(await finish(storage) == .done)
        await storage.close()
        #expect(!storage.disk.reading(at: later).isHanging)
    }

    @Test("Reads beyond the limit fail immediately as busy")
    func reads() async throws {
        let fileSystem = HaltingFileSystem()
        let storage = try runner(on: fileSystem)
        let shard = RecordingShard()
        #expect(storage.submit([write(0)], from: shard).isEmpty)
        #expect(await finish(storage) == .done)
        fileSystem.gate.shut()
        let limit = StorageRunner.readLimit
        let answers = Mutex((found: 0, busy: 0, other: 0))
        let done = AsyncStream.makeStream(of: Void.self)
        for _ in 0..<limit + 5 {
            storage.read(token: 0, key: ByteBuffer(string: "key0")) { result in
                let count = answers.withLock { answers in
                    switch result {
                    case .success(.some): answers.found += 1
                    case .failure(.busy): answers.busy += 1
                    default: answers.other += 1
                    }
                    return answers.found
                }
                if count == limit { done.continuation.finish() }
            }
        }
        #expect(answers.withLock { $0 } == (0, 5, 0))
        fileSystem.gate.open()
        for await _ in done.stream {}
        #expect(answers.withLock { $0 } == (limit, 5, 0))
        await storage.close()
    }

    @Test("A full disk is reported until a periodic check finds that it accepts writes again")
    func fullDisk() async throws {
        let fileSystem = HaltingFileSystem()
        var policy = MaintenancePolicy()
        policy.checkInterval = .zero
        let storage = try runner(on: fileSystem, policy: policy)
        let shard = RecordingShard()
        fileSystem.disk.setFaults { call in
            call.path.contains("segment") && [.write, .create].contains(call.operation) ? .full : nil
        }
        for number in 0..<2 {
            #expect(storage.submit([write(number)], from: shard).isEmpty)
            _ = await finish(storage)
            #expect(storage.writeFailure == .full)
        }
        // The first write was lost with its batch, and the second was rejected.
        #expect(shard.record.withLock { $0.committed[CallID(rawValue: 1)] } == .some(.full))
        #expect(shard.record.withLock { $0.refused[CallID(rawValue: 2)] } == .storage(.full))
        storage.tick()
        _ = await finish(storage)
        #expect(storage.writeFailure == .full)

        fileSystem.disk.setFaults(nil)
        storage.tick()
        #expect(await finish(storage) == .done)
        #expect(storage.writeFailure == nil)
        #expect(storage.submit([write(2)], from: shard).isEmpty)
        _ = await finish(storage)
        #expect(shard.record.withLock { $0.committed[CallID(rawValue: 3)] } == .some(nil))
        await storage.close()
    }

    @Test("Damage that was found before the control plane runs is reported to it later")
    func earlyDamage() async throws {
        let fileSystem = HaltingFileSystem()
        var policy = MaintenancePolicy()
        policy.checkInterval = .zero
        let storage = try runner(on: fileSystem, policy: policy)
        #expect(storage.submit([write(0)], from: RecordingShard()).isEmpty)
        _ = await finish(storage)
        let segment = try #require(try fileSystem.list("data/store").first { $0.hasPrefix("segment") })
        fileSystem.disk.setUnreadable(0..<1 << 20, in: "data/store/\(segment)")
        let result = await withCheckedContinuation { done in
            storage.read(token: 0, key: ByteBuffer(string: "key0")) { done.resume(returning: $0) }
        }
        #expect(throws: StorageFailure.self) { try result.get() }
        storage.tick()
        _ = await finish(storage)
        let (reports, report) = AsyncStream.makeStream(of: [SegmentDamage].self)
        storage.whenDamaged { report.yield($0) }
        #expect(await reports.first { _ in true }?.first?.path == "data/store/\(segment)")
        await storage.close()
    }

    @Test("The index is checkpointed between writes, and when the node is idle")
    func checkpoints() async throws {
        for isIdle in [false, true] {
            let fileSystem = HaltingFileSystem()
            var policy = MaintenancePolicy()
            policy.checkInterval = .zero
            if isIdle {
                (policy.idleByteCount, policy.idleInterval) = (1000, .zero)
            } else {
                policy.checkpointByteCount = 1000
            }
            let storage = try runner(on: fileSystem, policy: policy)
            let isThere = { try fileSystem.list("data/store").contains { $0.hasPrefix("index-") } }
            _ = storage.submit([write(0)], from: RecordingShard())
            storage.tick()
            _ = await finish(storage)
            #expect(try !isThere())
            _ = storage.submit([write(1, bytes: 2000)], from: RecordingShard())
            // The maintenance after the first of these tasks is done before the second.
            _ = await finish(storage)
            for _ in 0..<(isIdle ? 2 : 0) {
                // The first check finds that there were writes.
                #expect(try !isThere())
                storage.tick()
                _ = await finish(storage)
            }
            _ = await finish(storage)
            #expect(try isThere())
            await storage.close()
        }
    }

    @Test("Operations, tasks and reads fail after the store was closed")
    func closed() async throws {
        let storage = try runner(on: HaltingFileSystem())
        let shard = RecordingShard()
        await storage.close()
        #expect(storage.submit([write(0)], from: shard).map(\.1) == [.storage(.closed)])
        #expect(await finish(storage) == .failed)
        let result = await withCheckedContinuation { done in
            storage.read(token: 0, key: ByteBuffer(string: "key0")) { done.resume(returning: $0) }
        }
        #expect(result == .failure(.closed))
    }
}
