import IdealComponents
import RowGroups
import StateMachines
import TableItems
import Testing

@testable import TableEngine

@Suite struct StreamLifeTests {
    private let rig: StreamRig = StreamRig(nil) { $0.streamCount = 3 }
    private var shop: Shop { rig.shop }

    @Test(arguments: [StepKind.fence, .inquire])
    func `a stream is enabled only once no earlier writer can commit`(step: StepKind) throws {
        shop.without(.decide) { shop.write([put("p=a"), put("p=b")], at: 1) }
        shop.without(step) { shop.enable() }
        #expect(try shop.phases() == [.enabling])
        shop.tables.wait(.zero)
        #expect(try shop.phases() == [.enabled])
        #expect(try rig.rows(.intent).isEmpty)
        shop.write([put("p=c")], at: 1)
        #expect(try shop.notes() == [.insert("p=c")])
    }

    @Test(arguments: ["disable", "delete", "restore"])
    func `an ended stream gets its last changes, stays for a day, and then leaves no row`(ending: String) throws {
        shop.enable()
        try shop.without(.resolve, .appendNotes) {
            shop.insert(0..<8)
            switch ending {
            case "disable": shop.disable()
            case "delete": shop.edit { $0.isDeleting = true }
            default: try shop.restore(["p=a"])
            }
        }
        #expect(try shop.phases() == [.disabling])
        #expect(try shop.read().next != nil)
        shop.tables.wait(.zero)
        shop.write([put("p=late")])
        shop.tables.wait(StreamRig.day - .seconds(60))
        let stream = try shop.stream()
        #expect(stream.phase == .disabled)
        #expect(try shop.notes().count == 8)
        #expect(try shop.read().next == nil)
        for _ in 0..<2 { shop.tables.wait(StreamRig.day) }
        #expect(throws: TableFailure.self) { try shop.read(of: stream) }
        #expect(try [.stream, .outbox, .note, .intent, .log, .logged].flatMap(rig.rows).isEmpty)
    }

    @Test func `the late writers of a replaced table reach its stream until that closes`() throws {
        shop.enable()
        shop.write([put("p=a")], at: 1)
        shop.failing = [.fence]
        #expect(throws: TableFailure.self) { try shop.restore([]) }
        #expect(shop.write([put("p=b")], at: 1) == "written")
        shop.settle()
        #expect(shop.write([put("p=c")], at: 1) == "notApplied")
        #expect(try shop.notes() == [.insert("p=a"), .insert("p=b")])
    }

    @Test func `labels rise within a millisecond, and from a table to its namesake`() throws {
        shop.enable()
        shop.enable()
        shop.edit { $0.isDeleting = true }
        shop.tables.epoch -= 1000
        var schema = TableSchema(name: "t", key: Shop.key, indexes: [])
        schema.stream = StreamSchema(.keysOnly)
        _ = shop.tables.perform(.edit("t") { [schema] _ in Table(schema) })
        #expect(try shop.streams().map(\.name.label) == [1_800_000_000_000, 1_800_000_000_001, 1_800_000_000_002])
        #expect(try shop.phases() == [.disabled, .disabled, .enabled])
    }

    @Test func `of too many streams, those that were disabled first are forgotten`() throws {
        var names: [StreamName] = []
        for _ in 0..<5 {
            shop.enable()
            names.append(try shop.stream().name)
            shop.settle()
        }
        #expect(try shop.streams().map(\.name) == Array(names[2...]))
    }
}
