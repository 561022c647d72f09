import StateMachines
import Storage
import Testing
import VirtualDisk

@Suite("Compaction of an idle store")
struct IdleCompactionTests {
    @Test("dropped keys give back their space in the log and in the checkpoint", arguments: [false, true])
    func drops(isRestarted: Bool) throws {
        var log = try SmallLog()
        try log.set(0..<10, to: 5)
        let before = log.engine.statistics.logBytes
        try log.set(10..<300, to: 6)
        try log.engine.checkpoint()
        try log.set(10..<300, to: nil)
        if isRestarted {
            log.disk.endProcess()
            log = try SmallLog(on: log.disk)
        }
        log.engine.noteIdle()
        try log.compact()
        #expect(log.engine.statistics.logBytes < before + 1024)
        #expect(try log.files("index").map { log.disk.contents(of: $0)?.readableBytes ?? 0 < 1024 } == [true])
        log.disk.endProcess()
        log = try SmallLog(on: log.disk)
        #expect((0..<300).allSatisfy { log.read($0) == .success($0 < 10 ? 5 : nil) })
    }

    @Test("the segment that is being written stays if a write has followed, or there is little to gain")
    func notWorthIt() throws {
        let log = try SmallLog()
        try log.set([0, 0, 0], to: 5)
        let segments = try log.files("segment")
        log.engine.noteIdle()
        try log.compact()
        try log.set(repeatElement(0, count: 20), to: 5)
        try log.compact()
        #expect(try log.files("segment") == segments)
        log.engine.noteIdle()
        try log.compact()
        #expect(try log.files("segment") != segments)
    }

    @Test("damage in the last batch that compaction has written is not taken for a torn write")
    func damagedCopy() throws {
        var log = try SmallLog()
        for _ in 0..<3 { try log.set(0..<10, to: 5) }
        log.engine.noteIdle()
        try log.compact()
        try #require(log.disk.flipBits(1, in: try #require(try log.files("segment").last), at: 200))
        log.disk.endProcess()
        log = try SmallLog(on: log.disk)
        #expect((0..<10).map(log.read) == [.failure(.damaged)] + Array(repeating: .success(5), count: 9))
    }
}
