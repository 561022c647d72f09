import Causality
import Consensus
import Coordinator
import Hashing
import NodeControl
import ReplicaSync
import Ring
import RowGroups
import StateMachines
import Storage
import StoreFixture
import Synchronization
import Testing
import VirtualDisk

@testable import NodeRequests

/// Records the reports to a shard. `@unchecked Sendable`, because only one thread uses it.
private final class Recorder: StoreClient, RegisterClient, @unchecked Sendable {
    var events: [String] = []

    func prepared(_ results: [(CallID, PreparedOperation)]) {
        for (call, result) in results {
            let text = if case .written(_, let dot) = result { "dot \(dot.counter)" } else { "\(result)" }
            events.append("\(call.rawValue): \(text)")
        }
    }

    func committed(_ calls: [CallID], _ failure: StorageFailure?) {
        if !calls.isEmpty { events.append("\(failure == nil ? "stored" : "failed") \(calls.map(\.rawValue))") }
    }

    func handle(_ reports: [AtomicEvent]) {
        for report in reports {
            switch report {
            case .performed(let call, .success): events.append("\(call.rawValue): performed")
            case .committed(let call, nil): events.append("voted \(call.rawValue)")
            default: events.append("\(report)")
            }
        }
    }
}

/// A pass that an event loop begins, and the write thread ends.
@Suite final class BorrowedStoreTests {
    enum Obstacle: CaseIterable {
        case uncachedCopy, largeCopy, largeValue, largeReplica, endOfRoom, hint, keyOfGroup, copyOfGroup, task
    }

    private let disk = VirtualFileSystem()
    private let node: StoreFixture
    private let recorder = Recorder()
    private var queue: StoreQueue
    private var pass: StorePass?

    init() throws {
        var log = LogEngine.Configuration()
        log.preallocationByteCount = 256 << 10
        node = try StoreFixture(on: disk, log: log)
        queue = StoreQueue(ring: node.home.ring)
        submit(write("old"), as: 0)
        submit(write("large", bytes: ObjectSize.small), as: 0)
        try commit()
        recorder.events = []
    }

    private func write(_ name: String, bytes: Int = 1) -> StoreOperation {
        write(ByteBuffer(string: name), bytes: bytes)
    }

    private func write(_ key: ByteBuffer, bytes: Int = 1) -> StoreOperation {
        .write(
            ClientWrite(
                token: Token(key: key).value, key: key,
                content: .value(ByteBuffer(repeating: 1, count: bytes), contentType: ""), seeing: .everythingHere))
    }

    private func copy(_ key: ByteBuffer, bytes: Int) -> StoreOperation {
        var object = Object()
        object.write(
            .value(ByteBuffer(repeating: 1, count: bytes), contentType: ""), timestamp: .zero, seeing: .everythingHere,
            as: ActorID(node: NodeID(high: 9, low: 9), epoch: 1))
        return .replicate(token: Token(key: key).value, key: key, object: object)
    }

    private func submit(_ operation: StoreOperation, as call: UInt64) {
        _ = queue.submit([StoreQueue.Operation(call: CallID(rawValue: call), operation: operation)], from: recorder)
    }

    private func promise(for key: ByteBuffer, as call: UInt64) {
        let task = RegisterTask(
            call: CallID(rawValue: call), token: Token(key: key).value, key: key,
            step: .promise(above: .zero, bootID: 1, attempt: 1, generation: .first), generation: .first)
        _ = queue.submit([task], from: recorder)
    }

    private func takeWork() -> StorePass {
        let next = queue.takeAll()
        return pass.take()?.followed(by: next) ?? next
    }

    /// Prepares what waits as an event loop does, and records an issue if that makes a call which may block.
    private func borrow(room: Int? = nil) -> Bool {
        var next = takeWork()
        let room = room ?? node.store.allocatedRoom
        let blocking = Mutex<[FileSystemCall.Operation]>([])
        disk.setFaults { call in
            if call.operation != .readIfCached { blocking.withLock { $0.append(call.operation) } }
            return nil
        }
        let isPrepared = next.prepareWithoutWaiting(on: node.store, room: room, time: CommonTime(1), clock: { .zero })
        disk.setFaults(nil)
        #expect(blocking.withLock { $0 }.isEmpty)
        pass = next
        return isPrepared
    }

    /// Returns what the pacer gets of the last batch.
    @discardableResult
    private func commit() throws -> Int {
        var (next, count) = (takeWork(), 0)
        while next.prepare(on: node.store, node.home.identity, time: CommonTime(1), clock: { .zero }) {
            try node.store.commit()
            count = next.countIfQuick
            _ = queue.release(next.admitted)
            _ = next.finish(nil, on: node.store)
        }
        return count
    }

    @Test func `the writes of several turns get their dots at once, and are read only after their one commit`() throws {
        let key = ByteBuffer(string: "old")
        func storedCounter() throws -> UInt64? {
            try node.store.reader.read(token: Token(key: key).value, key: key)?.siblings.first?.dot.counter
        }
        for call in 1...2 as ClosedRange<UInt64> {
            submit(write(key), as: call)
            #expect(borrow())
        }
        promise(for: ByteBuffer(string: "lock"), as: 3)
        #expect(borrow())
        #expect(recorder.events == ["1: dot 2", "2: dot 3", "3: performed"])
        #expect(try storedCounter() == 1)
        #expect(try commit() == 3)
        #expect(recorder.events.dropFirst(3) == ["stored [1, 2]", "voted 3"])
        #expect(try storedCounter() == 3 && queue.admission.operations == 0 && queue.admission.bytes == 0)
    }

    @Test(arguments: Obstacle.allCases)
    func `what may wait is left to the write thread, and nothing overtakes it`(obstacle: Obstacle) throws {
        submit(write("first"), as: 1)
        var (room, expected): (Int?, [String]) = (nil, ["2: dot 1"])
        switch obstacle {
        case .uncachedCopy:
            disk.setCached(false)
            submit(write("old"), as: 2)
            expected = ["2: dot 2"]
        case .largeCopy:
            submit(write("large"), as: 2)
            expected = ["2: dot 2"]
        case .largeValue:
            submit(write("new", bytes: ObjectSize.small), as: 2)
        case .endOfRoom:
            // Each of the two would fit alone.
            room = 2500
            submit(write("new", bytes: 2200), as: 2)
        case .largeReplica:
            submit(copy(ByteBuffer(string: "new"), bytes: ObjectSize.small), as: 2)
            expected = []
        case .copyOfGroup:
            submit(copy(GroupKeys.standard.head(of: ByteBuffer(string: "group")), bytes: 1), as: 2)
            expected = []
        case .hint:
            submit(.hint(recipient: NodeID(high: 0, low: 5), token: 1, key: ByteBuffer(string: "old")), as: 2)
            expected = []
        case .keyOfGroup:
            submit(write(GroupKeys.standard.head(of: ByteBuffer(string: "group"))), as: 2)
        case .task:
            _ = queue.submit(.change { [recorder] _, _ in recorder.events.append("changed") })
            expected = ["changed"]
        }
        submit(write("last"), as: 3)
        #expect(!borrow(room: room) && !borrow())
        #expect(recorder.events == ["1: dot 1"] && !node.store.isOutOfRoom)
        try commit()
        let stored = obstacle == .task ? "stored [1, 3]" : "stored [1, 2, 3]"
        #expect(recorder.events == ["1: dot 1"] + expected + ["3: dot 1", stored])
    }

    @Test(arguments: [Obstacle.uncachedCopy, .endOfRoom, .keyOfGroup])
    func `so is an atomic step`(obstacle: Obstacle) throws {
        disk.setCached(obstacle != .uncachedCopy)
        let key = ByteBuffer(string: "old")
        promise(for: obstacle == .keyOfGroup ? GroupKeys.standard.head(of: key) : key, as: 1)
        #expect(!borrow(room: obstacle == .endOfRoom ? 10 : nil))
        #expect(recorder.events.isEmpty && !node.store.isOutOfRoom)
        #expect(try commit() == 0)
        #expect(recorder.events == ["1: performed", "voted 1"])
    }

    @Test func `a loop runs only few and small operations of a vote, and no program`() {
        func isQuick(_ change: AtomicOperation.Change, count: Int = 1) -> Bool {
            let entries = Array(
                repeating: Proposal.Entry(AtomicOperation(change), latest: .distantFuture), count: count)
            var coordination = AtomicCoordination()
            let map = ReplicaMap(owners: [0], holders: [0], fallbacks: [], reachable: [0])
            let ballot = Ballot(generation: .first, round: 1, bootID: 1, attempt: 1)
            let step = coordination.propose(
                .entries(entries), after: Vote.Position(ballot), in: Round(map: map, own: 0), generation: .first)
            let key = ByteBuffer(string: "lock")
            return RegisterTask(call: .ignored, token: 1, key: key, step: step, generation: .first).isQuick
        }
        #expect(isQuick(.delete, count: 16) && !isQuick(.delete, count: 17))
        #expect(!isQuick(.append(ByteBuffer(repeating: 1, count: ObjectSize.small))))
        #expect(!isQuick(.program(ByteBuffer(string: "p"))))
    }

    @Test func `the room is what the log has allocated ahead`() throws {
        let before = node.store.allocatedRoom
        submit(write("new", bytes: 1000), as: 1)
        try commit()
        #expect(before < 256 << 10 && (1000..<1300).contains(before - node.store.allocatedRoom))
    }
}
