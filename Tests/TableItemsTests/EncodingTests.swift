import StateMachines
import TableItems
import Testing

@Suite struct EncodingTests {
    private func allTypes() throws -> Item {
        try item([
            "a": text("x"), "b": number(-2580), "c": .binary(bytes("y")),
            "d": .set(ValueSet(.stringSet, [text("y"), text("x")])), "e": numberSet(0),
            "f": .set(ValueSet(.binarySet, [.binary(bytes(""))])), "g": .boolean(true), "h": .null,
            "i": .list([.null]), "j": map(["k": .null]),
        ])
    }

    @Test func anItemHasItsGoldenBytesAndItsSize() throws {
        let golden = ByteBuffer(bytes: [
            10, 1, 97, 0, 1, 120, 1, 98, 1, 5, 133, 1, 2, 1, 99, 2, 1, 121, 1, 100, 3, 2, 1, 120, 1, 121, 1, 101, 4, 1,
            0, 1, 102, 5, 1, 0, 1, 103, 6, 1, 1, 104, 7, 1, 105, 8, 1, 7, 1, 106, 9, 1, 1, 107, 7,
        ])
        #expect(try allTypes().packed == golden && Item(packed: golden) == allTypes())
        #expect(try allTypes().attributes.map(\.value.byteCount) == [1, 4, 1, 2, 1, 0, 1, 1, 5, 6])
        #expect(try allTypes().byteCount == 32)
    }

    @Test func keysReportsAndErrorsHaveTheirGoldenBytes() throws {
        let keys = [-123, 0, 123].map { Array(Number($0).keyBytes.readableBytesView) }
        #expect(keys == [[1, 123, 242, 224, 255], [2], [3, 132, 13, 31]])
        let pair = KeySchema(partition: [KeyAttribute("a", .string), KeyAttribute("b", .string)], sort: [])
        #expect(pair.key(of: item(["a": text("x\0"), "b": text("\0")]))?.partition == bytes("x\0\u{1}\0\0\0"))
        #expect(try ItemChange(.put, key).apply(to: nil, in: schema).report == ByteBuffer(bytes: [0, 1, 0]))
        #expect(TableError(.conditionFailed, "x", item: Item()).packed == ByteBuffer(bytes: [1, 1, 120, 1, 0]))
    }

    @Test func damagedBytesAreRefusedOrAreTheOnlyEncodingOfAChangeThatRuns() throws {
        var change = try ItemChange(
            .update(update("SET m.y[1] = if_not_exists(n, :1) + :2, m.x = :1 REMOVE l[0] ADD ns :set")), key,
            if: condition("NOT size(s) BETWEEN :1 AND :2 OR n IN (:1, :2) AND attribute_exists(m.x)"))
        change.returned = .updatedNew
        let old = try sample()
        for change in [change, ItemChange(.put, try allTypes())] {
            let whole = Array(change.packed.readableBytesView)
            #expect(try ItemChange(packed: change.packed) == change)
            for place in whole.indices {
                #expect((try? ItemChange(packed: ByteBuffer(bytes: whole[..<place]))) == nil)
                for byte: UInt8 in [0, 1, 2, 3, 9, 10, 33, 109, 121, 255] {
                    let damaged = ByteBuffer(bytes: whole[..<place] + [byte] + whole[(place + 1)...])
                    guard let decoded = try? ItemChange(packed: damaged) else { continue }
                    #expect(decoded.packed == damaged)
                    _ = try? decoded.apply(to: old, in: schema)
                }
            }
        }
    }

    @Test func decodersStopAtTheirDepthAndAtDisorder() throws {
        #expect(try Value(packed: nested(32).packed) == nested(32))
        #expect(failure { try Value(packed: nested(33).packed) }.contains("depth"))
        #expect(
            failure { try Operand(packed: bytes(String(repeating: "\u{2}\u{4}size", count: 9999))) }.contains("depth"))
        #expect(failure { try Item(packed: ByteBuffer(bytes: [2, 1, 97, 7, 1, 97, 7])) }.contains("order"))
        #expect(failure { try Value(packed: ByteBuffer(bytes: [3, 2, 1, 98, 1, 97])) } == "set is invalid")
        #expect(failure { try Value(packed: ByteBuffer(bytes: [1, 2, 131, 10])) } == "number is invalid")
    }

    @Test func textsThatOnlyLookTheSameDiffer() throws {
        let both = item(["\u{e9}": number(1), "e\u{301}": number(2)])
        #expect(both["\u{e9}"] == number(1) && both["e\u{301}"] == number(2))
        #expect(text("e\u{301}").precedes(text("f")) == true && text("f").precedes(text("\u{e9}")) == true)
    }
}
