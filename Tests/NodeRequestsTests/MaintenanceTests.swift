import Causality
import StateMachines
import Storage
import StoreFixture
import Testing
import VirtualDisk

@testable import NodeRequests

/// Tests of checkpoints, compaction and periodic syncs.
@Suite struct MaintenanceTests {
    private static let start = Instant(nanoseconds: 0)

    @Test
    func `checkpoints depend on the size of the index, and compaction on the bytes written`() {
        let later = Self.start.advanced(by: .seconds(3600))
        var policy = MaintenancePolicy()
        policy.begin(at: Self.start)
        policy.wrote(1 << 19)
        #expect(policy.takeCompactionBudget() == 3 << 19)
        #expect(policy.takeCompactionBudget() == 0)
        #expect(!policy.isCheckpointDue(records: 0, isIdle: true, at: later))
        policy.wrote(1 << 19)
        #expect(policy.isCheckpointDue(records: 0, isIdle: true, at: later))
        #expect(!policy.isCheckpointDue(records: 0, isIdle: true, at: Self.start))
        #expect(!policy.isCheckpointDue(records: 0, isIdle: false, at: later))
        #expect(!policy.isCheckpointDue(records: 10_000_000, isIdle: true, at: later))
        policy.wrote(256 << 20)
        #expect(policy.isCheckpointDue(records: 100_000, isIdle: false, at: Self.start))
        #expect(!policy.isCheckpointDue(records: 10_000_000, isIdle: false, at: later))
        #expect(policy.takeCompactionBudget() == 64 << 20)
        policy.checkpointed(at: later)
        #expect(!policy.isCheckpointDue(records: 0, isIdle: true, at: later))
    }

    /// A store that syncs once a second instead of at each commit.
    private struct Bench: ~Copyable {
        let disk = VirtualFileSystem()
        let engine: any StorageEngine
        var maintenance: StoreMaintenance
        var observations = Effects<StoreObservation>()

        init() throws {
            let node = try StoreFixture(on: disk, durability: .none)
            engine = node.engine
            var policy = MaintenancePolicy()
            policy.syncInterval = .seconds(1)
            maintenance = StoreMaintenance(of: node.store, on: node.engine, policy: policy, at: MaintenanceTests.start)
        }

        func prepare(_ number: UInt64) {
            let write = ClientWrite(
                token: number, key: ByteBuffer(string: "key\(number)"),
                content: .value(ByteBuffer(string: "value"), contentType: ""), seeing: .everythingHere)
            _ = maintenance.store.prepare(.write(write), wall: 1)
        }

        mutating func put(_ number: UInt64) {
            prepare(number)
            #expect(maintenance.commit(into: &observations) == nil)
        }

        /// Returns the number of keys that survive a power failure.
        func keysAfterPowerCut() throws -> Int {
            let disk = disk.image()
            let engine = try LogEngine(disk, directory: "data/store", configuration: LogEngine.Configuration())
            return engine.usage(of: .objects, tokens: 0...UInt64.max).records
        }
    }

    @Test func `with periodic syncs, a power failure loses only the writes since the last sync`() throws {
        var bench = try Bench()
        bench.put(1)
        bench.maintenance.tick(at: Self.start.advanced(by: .milliseconds(999)), into: &bench.observations)
        #expect(try bench.keysAfterPowerCut() == 0)
        bench.maintenance.tick(at: Self.start.advanced(by: .seconds(1)), into: &bench.observations)
        bench.put(2)
        #expect(try bench.keysAfterPowerCut() == 1)
        bench.maintenance.tick(at: Self.start.advanced(by: .seconds(2)), into: &bench.observations)
        #expect(try bench.keysAfterPowerCut() == 2)
    }

    @Test(arguments: [true, false])
    func `a checkpoint takes one step between two commits, and the rest when nothing waits`(isIdle: Bool) throws {
        var bench = try Bench()
        for number in 0..<200 as Range<UInt64> { bench.put(number) }
        var policy = MaintenancePolicy()
        (policy.idleByteCount, policy.idleInterval, policy.checkpointStep) = (0, .zero, 1)
        policy.wrote(1 << 20)
        var maintenance = StoreMaintenance(of: bench.maintenance.store, on: bench.engine, policy: policy, at: .zero)
        var observations = Effects<StoreObservation>()
        var (steps, isComplete) = (0, false)
        maintenance.tick(at: Self.start.advanced(by: policy.checkInterval), into: &observations)
        while !isComplete, steps < 100 {
            steps += 1
            maintenance.maintainBetweenWrites(at: Self.start, into: &observations)
            maintenance.reclaim(into: &observations, clock: { Self.start }, while: { isIdle })
            isComplete = observations.takeAll().contains { if case .checkpointed = $0 { true } else { false } }
        }
        #expect((isIdle ? 1...1 : 4...9).contains(steps))
    }

    @Test func `a tick syncs although the one before it was late`() throws {
        var bench = try Bench()
        for (number, milliseconds) in [1005, 2001].enumerated() {
            bench.put(UInt64(number))
            bench.maintenance.tick(at: Self.start.advanced(by: .milliseconds(milliseconds)), into: &bench.observations)
            #expect(try bench.keysAfterPowerCut() == number + 1)
        }
    }

    @Test func `a large commit is followed by a large step of the checkpoint, to limit copies of the index`() throws {
        var bench = try Bench()
        for number in 0..<200 as Range<UInt64> { bench.put(number) }
        var policy = MaintenancePolicy()
        (policy.checkpointByteCount, policy.checkpointStep) = (0, 2048)
        policy.wrote(1 << 20)
        bench.maintenance = StoreMaintenance(of: bench.maintenance.store, on: bench.engine, policy: policy, at: .zero)
        for (writes, isComplete) in [(0, false), (128, true)] {
            for number in 0..<writes { bench.prepare(UInt64(number)) }
            _ = bench.maintenance.commit(into: &bench.observations)
            bench.maintenance.maintainBetweenWrites(at: Self.start, into: &bench.observations)
            let observations = bench.observations.takeAll()
            #expect(observations.contains { if case .checkpointed = $0 { true } else { false } } == isComplete)
        }
    }

    @Test func `a store is idle after a whole interval without a write, and then gives garbage back`() throws {
        var bench = try Bench()
        for _ in 0..<60 { bench.put(1) }
        var sizes: [Int] = []
        for seconds in [5, 10] {
            bench.maintenance.tick(at: Self.start.advanced(by: .seconds(seconds)), into: &bench.observations)
            bench.maintenance.reclaim(into: &bench.observations, clock: { Self.start }, while: { true })
            let segments = try bench.disk.list("data/store").filter { $0.hasPrefix("segment") }
            sizes.append(segments.reduce(0) { $0 + (bench.disk.contents(of: "data/store/" + $1)?.readableBytes ?? 0) })
        }
        #expect(sizes[0] > 4096 && sizes[1] < 1024)
    }
}
