import IdealComponents
import RowGroups
import StateMachines
import TableItems
import Testing

@testable import TableEngine

@Suite struct StreamFormatTests {
    @Test func `the rows of a stream have these bytes`() throws {
        let rig = StreamRig(nil)
        let shop = rig.shop
        shop.edit { table in
            table.schema.indexes = []
            table.schema.expiry = nil
            table.schema.stream = StreamSchema(.newAndOldImages)
            table.schema.stream?.id = 0x77
        }
        shop.failing = [.resolve, .trimOutbox]
        shop.write([put("p=a"), put("p=b")])
        try shop.ask(.swapCheckpoint(table: "t", name: "n", old: nil, new: bytes("1")))
        shop.tables.epoch = 0
        shop.tables.wait(.zero)
        shop.disable()
        let golden = """
            05 74 = 01 bf733e63d139683d 0174 010170015300 00 06 02 0000000000000077 03 000001a3185c5000 00
                00 00 000001a3185c5000 00 00 00;
            01 0d 0000000000000077 0000000000000000 05bf733e63d139683d7a98a95701620000 =
                01 a5a9fdd18948c400 000001a3185c5000 0101 11 00 06010170000162 00 0106010170000162 01;
            0b 7400 000001a3185c5000 = 0174 000001a3185c5000 0000000000000077 03 010170015300 02 02 02 0000000000000000;
            0c 0000000000000077 = 0000000000000077 0000000000000000 0000000000000011;
            0d 0000000000000077 0000000000000000 = 00 06010170000161 00 0106010170000161;
            0e 7400 6e = 016e 0131;
            0f 0000000000000077 = 0000000000000077 0000000000000000 0000000000000011 01 00
                000001a3185c5000 000001a3185c5000 02 0000000000000000 0000000000000011;
            10 0000000000000077 0000000000000011 = 000001a3185c5000 00 06010170000161 00 0106010170000161;
            11 0000000000000077 = 0000000000000011 0000000000000014;
            """
        let tags: [RowKeys.Tag] = [.stream, .outbox, .note, .checkpoint, .log, .logged, .dating]
        let rows = try Array(rig.rows(.item).suffix(1)) + Array(rig.rows(.intent).suffix(1)) + tags.flatMap(rig.rows)
        let hex = FormatTests().hex
        #expect(rows.map { "\(hex($0.key))=\(hex($0.value));" }.joined() == golden.filter { !$0.isWhitespace })
        #expect(try shop.stream().home.name == bytes("tables/log/7"))
        #expect(StreamCheckpoint.group(of: "t") == .log(0))
    }

    @Test func `a program for a stream that is cut fails, and one that is changed does not trap`() throws {
        let shop = Shop(shards: 1)
        shop.enable()
        let stream = try shop.stream()
        shop.insert(0..<2)
        shop.without(.appendNotes) { shop.insert(2..<3) }
        try shop.run(in: stream.home) { try $0.rows.beginDraft(as: 1) }
        let groups = shop.tables.groups
        shop.tables.wait(.zero)
        _ = try shop.read(shop.seek(.time(1)))
        try shop.ask(.measure(table: nil))
        try shop.ask(.listCheckpoints(table: "t"))
        try shop.ask(.swapCheckpoint(table: "t", name: "n", old: nil, new: bytes("1")))
        _ = shop.tables.perform(.recover(RecoveryRequest(group: stream.home, work: .goBack(draft: 1))))
        shop.tables.wait(.zero)
        let own = zip(shop.steps, shop.programs).filter { $0.0.rawValue >= StepKind.surveyOutbox.rawValue }
        #expect(Set(own.map(\.0)).count == 18)
        for (_, (program, group)) in own {
            for place in 0..<program.readableBytes {
                let cut = GroupRequest(program: try #require(program.getSlice(at: 0, length: place)))
                if case .done = shop.tables.run(cut, on: group) { Issue.record("\(program) runs with \(place) bytes") }
                for bytes in [[0], [1], [127], Array(repeating: 255, count: 8)] as [[UInt8]] {
                    var changed = program
                    changed.setBytes(bytes, at: place)
                    shop.tables.groups = groups
                    _ = shop.tables.run(GroupRequest(program: changed), on: group)
                }
            }
        }
    }
}
