import Causality
import IdealComponents
import RowGroups
import StateMachines
import TableItems
import Testing

@testable import TableEngine

@Suite struct FormatTests {
    let shop = Shop()

    /// The group, the key and the value of each kind of row. Later releases have to read these.
    static let golden = """
        tables/18: 02afa78247c6a82034 = 000001a3185c500001011e;
        tables/18: 03000000000000000030313233343536373839616263646566 =
            000001a3185c5000010000000000000007010003000100;
        tables/30: 01051a28690da8a8d0577a98a95701620000 =
            12afa78247c6a82034000001a3185c500001011061954dcc47b1e89d020601017000016200;
        tables/33: 02bf733e63d139683d = 000001a3185c5000010131;
        tables/33: 042f1829af001ef20500000000713fb300051a28690da8a8d0578555556501610000 = ;
        tables/33: 051a28690da8a8d0578555556501610000 = 92f89756082a4514091303016300037265640170000161017401028b13;
        tables/49: 05b9bb8042daedd58ac610901c0372656400000161 =
            92f89756082a4514091303016300037265640170000161017401028b13;
        tables/catalogue: 00 = 010100000000000000000000000000000000;
        tables/catalogue: 0574 = 011a28690da8a8d057017401017001530001b9bb8042daedd58a01630101630153000100013c69a1b6d
            15cf0d001750000000001a3185c5000013c69a1b6d15cf0d0000101012f1829af001ef205;
        """

    func hex(_ buffer: ByteBuffer) -> String {
        buffer.readableBytesView.map { String(Int($0) + 256, radix: 16).dropFirst() }.joined()
    }

    @Test func `a receipt with details, its reply and its tally have these bytes`() throws {
        shop.write([put("p=a v=" + String(repeating: "w", count: 120))])
        var change = delete("a")
        change.returned = .allOld
        shop.write([change], name: .invocation(isRetry: true))
        let golden = """
            03 0000000000000000 30313233343536373839616263646566 =
                000001a3185c5000 00 00 1a28690da8a8d057 01 01 01 0000000000000000;
            06 0000000000000000 0000000000000000 1a28690da8a8d057 30313233343536373839616263646566 =
                01 00 8501 01 02 0170000161 01760078 \(String(repeating: "77", count: 120)) 01 00;
            07 0000000000000000 1a28690da8a8d057 = e801;
            """
        let words = try shop.rows(of: .shard(33)).map { "\(hex($0.key))=\(hex($0.value));" }
        #expect(words.joined() == golden.filter { !$0.isWhitespace })
    }

    @Test func `rows have these bytes, in these groups`() throws {
        shop.write([put("p=a c=red t=1900000000")])
        shop.failing = [.resolve, .fence]
        try shop.writeWithoutScope([put("p=b")], name: .token(content: 7))
        shop.edit { $0.schema.expiry = ExpirySchema(attribute: "u") }
        let words = try TableLimits().groups.flatMap { group in
            try shop.rows(of: group).map { "\(String(buffer: group.name)):\(hex($0.key))=\(hex($0.value));" }
        }
        #expect(words.joined() == Self.golden.filter { !$0.isWhitespace })
    }

    @Test func `a catalogue with 256 shards has these bytes`() throws {
        let golden = """
            00 = 02 00 0000000000000000 0000000000000000 8002;
            0574 = 01 1a28690da8a8d057 0174 010170015300 01 b9bb8042daedd58a 0163 010163015300 01 00
                03 2f1829af001ef205 0174 8002 00 00 000001a3185c5000 00 00 00;
            """
        let words = try Shop(shards: 256).rows(of: .catalogue).map { "\(hex($0.key))=\(hex($0.value));" }
        #expect(words.joined() == golden.filter { !$0.isWhitespace })
    }

    @Test func `a decision without a series, and a tidying without outboxes, end early`() throws {
        var step = Decide(attempt: Attempt(home: 3, id: 7), name: nil, shards: [5], results: [])
        let golden = "03 0000000000000007 00 010105 0100"
        #expect(hex(step.packed) == golden.filter { !$0.isWhitespace })
        step.series = [nil, nil]
        #expect(try Decide(packed: step.packed).series.count == 2)
        #expect(Tidy.Answer().packed == ByteBuffer(bytes: [0, 0, 0, 0]))
    }

    @Test func `a program that is cut fails, and one that is changed does not trap`() throws {
        let shop = Shop(shards: 2)
        shop.failing = [.resolve]
        shop.write((0..<4).map { put("p=k\($0) c=c\($0) t=1800000001") }, name: .token(content: 1))
        shop.failing = []
        _ = try (shop.get(["k1", "b"]), shop.page(PageRequest(table: 0, .segment(0, of: 1))))
        shop.edit { $0.schema.indexes = [Shop.index] }
        _ = (shop.tables.perform(.list), shop.tables.perform(.describe("t", withSizes: true)))
        try shop.restore(["p=a c=red"], as: "u")
        try shop.draft(.findSource(table: "u"))
        let groups = shop.tables.groups
        shop.tables.wait(.seconds(5))
        #expect(Set(shop.steps).count == 19)
        for (program, name) in shop.programs {
            for place in 0..<program.readableBytes {
                shop.tables.groups = [:]
                let cut = shop.tables.run(
                    GroupRequest(program: try #require(program.getSlice(at: 0, length: place))), on: name)
                if case .done = cut { Issue.record("\(program) runs with \(place) bytes") }
                for byte in [0, 1, 255] as [UInt8] {
                    var changed = program
                    changed.setInteger(byte, at: place)
                    shop.tables.groups = groups
                    _ = shop.tables.run(GroupRequest(program: changed), on: name)
                }
            }
        }
    }
}
