import StateMachines
import Synchronization
import Testing
import VirtualDisk

@testable import Storage

@Suite("A checkpoint in steps")
struct CheckpointStepTests {
    @Test("has the same entries as one that is written at once, whatever is written meanwhile")
    func isFixedByItsFirstStep() throws {
        let (whole, stepped) = (try SmallLog(), try SmallLog())
        for log in [whole, stepped] { try log.set(0..<300, to: 1) }
        try whole.engine.checkpoint()
        var steps = 0
        while try !stepped.engine.checkpointStep(budget: 1) {
            steps += 1
            try stepped.set([299 - steps, 1000 + steps], to: 2)
            try stepped.set([200 + steps], to: nil)
        }
        let indexes = try [whole, stepped].map { log in
            var recovery = Recovery(log.disk, directory: SmallLog.directory, Harness.configuration(1))
            let checkpoint = try #require(log.engine.writer.withLock { $0.checkpoint })
            #expect(recovery.readCheckpoint(checkpoint) == .complete)
            var slots: [Slot] = []
            recovery.catalog[.objects].walk(from: 0, after: nil, through: .max) { _, slot in
                slots.append(slot)
                return true
            }
            return (checkpoint, slots)
        }
        #expect(steps >= 5 && indexes[0].1.count == 300 && indexes[0] == indexes[1])
    }

    @Test("loses nothing if the power fails after any step, with compaction between them")
    func survivesPowerFailure() throws {
        let log = try SmallLog()
        try log.set(0..<300, to: 1)
        var (byte, isComplete) = (1 as UInt8, false)
        while !isComplete {
            isComplete = try log.engine.checkpointStep(budget: 1)
            byte += 1
            try log.set(0..<150, to: byte)
            try log.set([300 - Int(byte)], to: nil)
            try log.compact()
            let restarted = try SmallLog(on: log.disk.image())
            #expect(!restarted.engine.recovery.isDamaged)
            #expect((0..<300).map(restarted.read) == (0..<300).map(log.read))
        }
    }

    @Test("is written at once if it needs the space of new values", arguments: [true, false])
    func onAFullDisk(isShort: Bool) throws {
        let disk = VirtualFileSystem()
        var configuration = Harness.configuration(1)
        configuration.reservedByteCount = 64 << 10
        disk.setCapacity(1 << 20)
        try SmallLog(on: disk).set(0..<300, to: 1)
        let engine = try LogEngine(disk, directory: SmallLog.directory, configuration: configuration)
        let space = try disk.space(SmallLog.directory)
        disk.setCapacity(space.total - space.free + (isShort ? 68 << 10 : 128 << 10))
        #expect(try engine.checkpointStep(budget: 1) == isShort)
    }

    @Test("is replaced by a whole checkpoint, and leaves no file", arguments: [true, false])
    func isDiscarded(isClosed: Bool) throws {
        let log = try SmallLog()
        try log.set(0..<300, to: 1)
        #expect(try !log.engine.checkpointStep(budget: 1))
        try log.set([0], to: 2)
        try isClosed ? log.engine.close() : log.engine.checkpoint()
        #expect(try log.files("index-").count == 1)
        let restarted = try SmallLog(on: log.disk.image())
        #expect(restarted.engine.recovery.recordsReplayed == 0 && restarted.read(0) == .success(2))
    }
}
