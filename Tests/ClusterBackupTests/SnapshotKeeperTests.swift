import Causality
import Ring
import StateMachines
import Storage
import Testing
import VirtualDisk

@testable import ClusterBackup

@Suite struct SnapshotKeeperTests {
    private let member: TestMember

    init() throws {
        member = try TestMember(NodeID(high: 1, low: 1), .standard, reserve: 1 << 20)
        try member.write("key", "value")
    }

    private var fileCount: Int {
        (0..<SnapshotKeeper.limit).reduce(0) { $0 + ((try? member.disk.list("data/snapshot-\($1)").count) ?? 0) }
    }

    @Test func `the number of snapshots is limited, and a release makes room`() throws {
        for id in 1...SnapshotKeeper.limit { _ = try member.snapshot(UInt64(id)) }
        _ = try member.snapshot(1)
        let refusal = BackupResponse.failed("it serves 4 other backups; an interrupted one counts for 60 s")
        #expect(member.keeper.perform(.take, on: 9, at: .zero) == refusal)
        #expect(member.keeper.perform(.release, on: 2, at: .zero) == .done)
        _ = try member.snapshot(9)
    }

    @Test func `a snapshot is removed a minute after its last request`() throws {
        _ = try member.snapshot()
        #expect(member.keeper.perform(.renew, on: 1, at: Instant.zero.advanced(by: .seconds(50))) == .done)
        member.keeper.expire(at: Instant.zero.advanced(by: .seconds(109)))
        #expect(fileCount > 0 && !member.keeper.isEmpty)
        member.keeper.expire(at: Instant.zero.advanced(by: .seconds(110)))
        #expect(fileCount == 0 && member.keeper.isEmpty)
        #expect(member.keeper.perform(.renew, on: 1, at: .zero) != .done)
    }

    @Test func `a start removes the snapshots of the last process`() throws {
        _ = try member.snapshot()
        SnapshotKeeper.removeLeftovers(in: "data", on: member.disk)
        #expect(try fileCount == 0 && member.values(of: "key") == ["value"])
    }

    @Test func `a full disk ends only the snapshots that keep compacted segments`() throws {
        for _ in 0..<20 { try member.write("key", String(repeating: "x", count: 4000)) }
        _ = try member.snapshot(1)
        while try member.engine.compactStep(budget: 1 << 20).hasMore {}
        _ = try member.snapshot(2)
        member.keeper.expire(at: .zero)
        #expect(member.keeper.perform(.renew, on: 1, at: .zero) == .done)
        member.disk.setCapacity(1 << 20)
        member.keeper.expire(at: .zero)
        #expect(member.keeper.perform(.renew, on: 1, at: .zero) != .done)
        #expect(member.keeper.perform(.renew, on: 2, at: .zero) == .done)
    }

    @Test func `only the bytes of the snapshot's segments can be read`() throws {
        let segment = try #require(try member.snapshot().segments.last)
        try member.write("later", "value")
        let refusal = BackupResponse.failed("its snapshot does not have these bytes")
        #expect(
            member.keeper.perform(.read(segment: segment.number, offset: segment.byteCount), on: 1, at: .zero)
                == refusal)
        #expect(member.keeper.perform(.read(segment: segment.number + 1, offset: 0), on: 1, at: .zero) == refusal)
    }

    @Test func `a suspended store and one in memory give no snapshot`() throws {
        try member.apply([.reaping(.suspend)])
        #expect(
            member.keeper.perform(.take, on: 1, at: .zero)
                == .failed("its store is being checked against the other members"))
        let memory = SnapshotKeeper(of: ObjectReader(engine: MemoryEngine()), in: "data", on: member.disk)
        let refusal = BackupResponse.failed("it cannot take a snapshot: not supported: a snapshot of a store in memory")
        #expect(memory.perform(.take, on: 1, at: .zero) == refusal)
    }

    @Test func `a snapshot that is two generations behind another is outdated`() throws {
        let snapshots = [3, 4, 5].map { number in
            (
                NodeID(high: 0, low: number),
                StoreSnapshot(generation: ReapGeneration(number), isSound: true, segments: [])
            )
        }
        let outdated = StoreSnapshot.outdated(
            among: Dictionary(uniqueKeysWithValues: snapshots), of: try TestCluster().description)
        #expect(outdated == [NodeID(high: 0, low: 3)])
    }

    @Test(arguments: [true, false])
    func `the snapshot of a store with lost or damaged records is not sound`(isLost: Bool) throws {
        #expect(try member.snapshot().isSound)
        if isLost {
            try member.engine.assumeLoss()
        } else {
            let path = "data/store/segment-0000000001.log"
            let bytes = Array(try #require(member.disk.contents(of: path)).readableBytesView)
            _ = member.disk.flipBits(1, in: path, at: try #require(bytes.firstRange(of: "value".utf8)).lowerBound)
            #expect(throws: StorageFailure.damaged) { try member.values(of: "key") }
        }
        #expect(try !member.snapshot().isSound)
    }

    @Test func `a file system without hard links is named as the cause`() {
        let refused = StorageFailure.inputOutput(code: 1, "cannot link a to b: Operation not permitted (EPERM)")
        #expect(SnapshotKeeper.reason(for: refused).contains("does not allow hard links"))
        #expect(!SnapshotKeeper.reason(for: .inputOutput(code: 5, "cannot link a to b")).contains("hard links"))
    }
}
