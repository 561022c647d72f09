import GroupSnapshots
import IdealComponents
import StateMachines
import TableEngine
import Testing

@Suite struct SliceTests {
    @Test func `a small table takes two round trips`() throws {
        let bank = try Bank(shards: 64, batchBytes: 256 << 10)
        try bank.add(1, to: 0..<20)
        let snapshot = try bank.point()
        let table = try bank.tables(in: snapshot)[0]
        let start = bank.scheduler.now
        let slice: SnapshotRows = try bank.read(snapshot) { $0.slice(of: table, from: ByteBuffer(), then: $1) }.get()
        #expect(slice.rows.count == 10 && slice.next == nil)
        #expect(start.duration(to: bank.scheduler.now) <= bank.groups.latency * 4)
    }

    @Test(arguments: [1, 200, 2000]) func `slices have all rows in order, even if shards differ`(batchBytes: Int) throws
    {
        let bank = try Bank(shards: 16, batchBytes: batchBytes)
        try bank.add(1, to: 0..<60)
        let snapshot = try bank.point()
        for table in try bank.tables(in: snapshot) {
            let sliced = try bank.all(in: snapshot) { $0.slice(of: table, from: $1, then: $2) }
            let rows = try bank.all(in: snapshot) { $0.rows(of: table, from: $1, then: $2) }
            #expect(sliced == rows && rows.count == 30)
        }
    }
}
