import Causality
import NodeRequests
import StateMachines
import Storage
import StoreFixture
import Testing
import VirtualDisk

/// How much compaction happens between the writes of a store whose log is mostly garbage.
@Suite struct BusyCompactionTests {
    private final class Bench {
        static let valueByteCount = 16 << 10

        let disk = VirtualFileSystem()
        var maintenance: StoreMaintenance
        var observations = Effects<StoreObservation>()
        var now = Instant.zero

        /// Writes three segments of 2 MiB, of which every third record stays live, with this number of commits.
        init(commits: Int) throws {
            var log = StoreFixture.smallLog
            log.segmentByteCount = 2 << 20
            log.reservedByteCount = 8 << 20
            let node = try StoreFixture(on: disk, log: log, durability: .none)
            maintenance = StoreMaintenance(of: node.store, on: node.engine, policy: MaintenancePolicy(), at: .zero)
            let records = 384
            for first in stride(from: 0, to: records, by: records / commits) {
                put((first..<first + records / commits).map { $0.isMultiple(of: 3) ? $0 : 0 })
            }
        }

        func put(_ numbers: [Int]) {
            let value = ByteBuffer(repeating: 1, count: Self.valueByteCount)
            for number in numbers {
                let write = ClientWrite(
                    token: UInt64(number), key: ByteBuffer(integer: number), content: .value(value, contentType: ""),
                    seeing: .everythingHere)
                _ = maintenance.store.prepare(.write(write), wall: 1)
            }
            let failure = maintenance.commit(into: &observations)
            #expect(failure == nil)
        }

        /// Reclaims space with steps that take this long, and returns the bytes that each has copied.
        func reclaim(stepTime: Duration = .milliseconds(1)) -> [Int] {
            var (time, isEndOfStep) = (now, false)
            maintenance.reclaim(into: &observations) {
                if isEndOfStep { time = time.advanced(by: stepTime) }
                isEndOfStep.toggle()
                return time
            } while: {
                true
            }
            now = time
            return takeSteps()
        }

        func takeSteps() -> [Int] {
            observations.takeAll().compactMap { if case .compacted(let step) = $0 { step.bytesCopied } else { nil } }
        }
    }

    @Test(arguments: [(step: 1, rest: 49), (step: 60_000, rest: 1000)])
    func `a busy store rests after each short step`(milliseconds: (step: Int, rest: Int)) throws {
        let bench = try Bench(commits: 128)
        let steps = bench.reclaim(stepTime: .milliseconds(milliseconds.step))
        #expect(steps.count == 1 && steps.allSatisfy { $0 <= 4 * Bench.valueByteCount })
        bench.now = bench.now.advanced(by: .milliseconds(milliseconds.rest - 1))
        #expect(bench.reclaim().isEmpty)
        bench.now = bench.now.advanced(by: .milliseconds(1))
        #expect(bench.reclaim().count == 1)
    }

    @Test func `a busy store that has found no garbage looks again after 100 ms`() throws {
        let bench = try Bench(commits: 128)
        while !bench.reclaim().isEmpty { bench.now = bench.now.advanced(by: .seconds(1)) }
        for _ in 0..<3 { bench.put(Array(0..<128)) }
        bench.now = bench.now.advanced(by: .milliseconds(99))
        #expect(bench.reclaim().isEmpty)
        bench.now = bench.now.advanced(by: .milliseconds(1))
        #expect(!bench.reclaim().isEmpty)
    }

    @Test func `a busy store does not rest while its disk runs short of space`() throws {
        let bench = try Bench(commits: 128)
        bench.disk.setCapacity(bench.disk.usedBytes + 12 << 20)
        #expect(bench.reclaim().count > 8)
    }

    @Test func `a busy store does not rest until a damaged segment is rescued`() throws {
        let bench = try Bench(commits: 128)
        let path = "data/store/segment-0000000001.log"
        // In the value of the second live record, which is the fourth.
        #expect(bench.disk.flipBits(1, in: path, at: 7 * Bench.valueByteCount / 2))
        let reader = bench.maintenance.store.reader
        #expect(throws: StorageFailure.damaged) { try reader.read(token: 3, key: ByteBuffer(integer: 3)) }
        #expect(bench.reclaim().count > 8)
        #expect(bench.reclaim().isEmpty)
    }

    @Test func `a store with few commits compacts at full speed`() throws {
        let bench = try Bench(commits: 48)
        let steps = bench.reclaim()
        #expect(steps.count > 1 && steps[0] > 16 * Bench.valueByteCount)
    }

    @Test func `a store stays busy until a whole second has had few commits`() throws {
        let bench = try Bench(commits: 128)
        bench.maintenance.tick(at: bench.now, into: &bench.observations)
        #expect(bench.reclaim().count == 1)
        bench.maintenance.tick(at: bench.now, into: &bench.observations)
        #expect(bench.reclaim().count > 1)
    }

    @Test func `writes pay for their own compaction even while a busy store rests`() throws {
        let bench = try Bench(commits: 128)
        #expect(bench.reclaim().count == 1)
        bench.maintenance.maintainBetweenWrites(at: bench.now, into: &bench.observations)
        #expect(bench.takeSteps().count > 1)
    }
}
