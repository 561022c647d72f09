import IdealComponents
import RowGroups
import StateMachines
import TableItems
import Testing

@testable import TableEngine

@Suite struct TriggerHealthTests {
    private let rig = StreamRig { $0.keptRecordBytes = 60 }
    private var shop: Shop { rig.shop }

    @discardableResult
    private func save(
        _ name: String = "mailer", at record: UInt64?, holder: String? = nil, by caller: TriggerCaller = TriggerCaller()
    ) throws -> StreamAnswer {
        guard case .checkpoints(let all) = try shop.ask(.listCheckpoints(table: "t")) else { throw Shop.fault }
        var checkpoint = TriggerCheckpoint(position: TriggerPosition(stream: try shop.stream().name.label, record: 0))
        (checkpoint.position.record, checkpoint.holder, checkpoint.lease) = (record ?? 0, holder, .seconds(15))
        let new = record.map { _ in bytes(checkpoint.text) }
        return try shop.ask(
            .swapCheckpoint(table: "t", name: name, old: all.first { $0.name == name }?.value, new: new, by: caller))
    }

    private func standing(after time: Duration = .seconds(10)) throws -> TriggerStanding {
        shop.tables.wait(time)
        return try #require(shop.tables.triggers[StreamCheckpoint.group(of: "t")]?.first)
    }

    private func measure(_ room: StoreRoom, for seconds: Int) {
        for _ in 0..<seconds {
            shop.tables.wait(.seconds(1))
            shop.tables.note(room)
        }
    }

    @Test func `a name belongs to the token that has created it, until another takes it over`() throws {
        let (owner, analyst) = (
            TriggerCaller(name: "shop"), TriggerCaller(name: "analyst")
        )
        try save(at: 0, by: owner)
        #expect(try save(at: 5, by: analyst) == .claimed(by: "shop"))
        #expect(try save(at: nil, by: analyst) == .claimed(by: "shop"))
        #expect(try save(at: 6, by: TriggerCaller(name: "admin", overrules: true)) != .claimed(by: "shop"))
        #expect(try save(at: 7, by: owner) == .claimed(by: "admin"))
        #expect(try save(at: nil, by: TriggerCaller(name: "admin")) == .checkpoint(nil))
        #expect(try rig.rows(.claim).isEmpty)
        #expect(try save(at: 0, by: analyst) != .claimed(by: "shop"))
    }

    @Test func `a name without a creator belongs to the first token that uses it`() throws {
        let stored = StreamCheckpoint(name: "mailer", value: bytes("1"))
        _ = try rig[StreamCheckpoint.group(of: "t")].run {
            try $0.set(StreamCheckpoint.key(stored.name, of: "t"), to: stored.packed)
        }
        try save(at: 1, by: TriggerCaller(name: "first"))
        #expect(try save(at: 2, by: TriggerCaller(name: "second")) == .claimed(by: "first"))
        #expect(try rig.rows(.claim).count == 1)
    }

    @Test func `a survey has the backlog, a lease that has run out, missed records, and a missing stream`() throws {
        shop.insert(0..<3)
        try save(at: shop.read().records[0].position, holder: "host")
        var found = try standing()
        #expect(found.isRunning && found.hasStream && found.recordsBehind == 2 && found.gaps == 0)
        found = try standing(after: .seconds(100))
        #expect(!found.isRunning && Duration.seconds(110)..<Duration.seconds(112) ~= found.lag)
        try shop.ask(.purge(table: "t"))
        found = try standing()
        #expect(found.hasMissedRecords && found.gaps == 1 && found.recordsBehind == 0)
        shop.disable()
        #expect(try !standing().hasStream)
        shop.enable()
        shop.insert(3..<4)
        found = try standing()
        #expect(found.hasStream && found.gaps == 2 && found.recordsBehind == 1)
    }

    @Test func `a disk that runs low costs only the records that all triggers have had`() throws {
        shop.insert(0..<40)
        let records = try shop.read().records
        try save("fast", at: records[39].position)
        try save("slow", at: records[19].position)
        measure(.ample, for: 30)
        #expect(try shop.extent().start == 0)
        measure(.low, for: 60)
        #expect(try shop.extent().start == records[19].position)
    }

    @Test func `a disk that stays full costs the other records too, except for the newest`() throws {
        shop.insert(0..<40)
        measure(.exhausted, for: 14)
        measure(.low, for: 1)
        measure(.exhausted, for: 14)
        #expect(try shop.extent().recordCount == 40)
        measure(.exhausted, for: 6)
        #expect(try 19...21 ~= shop.extent().recordCount)
        measure(.exhausted, for: 200)
        #expect(try 60..<120 ~= shop.extent().byteCount)
    }

    @Test func `on a full disk, a prompt reader gets the records of deletes`() throws {
        shop.insert(0..<1)
        let iterator = try shop.seek(.latest)
        rig.isFull = true
        #expect(shop.write([delete("k0")]) == "written")
        #expect(try shop.read(iterator).records.count == 1)
    }

    @Test func `a small log that cannot shrink does not protect a large one`() throws {
        #expect(shop.write([ItemChange(.put, largeItem("p=a", bytes: 100))]) == "written")
        shop.disable()
        shop.settle()
        shop.enable()
        shop.insert(0..<40)
        try save(at: 0)
        measure(.exhausted, for: 20)
        #expect(try shop.extent().recordCount < 40)
        #expect(try shop.extent(of: shop.streams()[0]).recordCount == 1)
    }

    @Test func `a stopped trigger stays a problem after its stream is forgotten`() throws {
        shop.insert(0..<3)
        try save(at: 0)
        shop.disable()
        shop.settle()
        shop.tables.epoch += 3 * 86_400_000
        shop.settle()
        #expect(try shop.streams().isEmpty && standing().hasMissedRecords)
    }

    @Test func `the lag of a trigger in an earlier stream counts`() throws {
        shop.insert(0..<1)
        try save(at: 0)
        shop.disable()
        shop.tables.wait(.seconds(100))
        shop.enable()
        #expect(try standing().lag >= .seconds(100))
    }
}
