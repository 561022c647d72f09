import RowGroups
import StateMachines
import TableItems
import Testing

@testable import TableEngine

@Suite struct PageTests {
    private func readAll(_ extent: PageRequest.Extent, limit: Int, key: KeySchema, in shop: Shop) throws -> [ItemKey] {
        var (request, keys) = (PageRequest(table: 0, extent), [ItemKey]())
        request.limit = limit
        repeat {
            let page = try shop.page(request)
            #expect(page.isCut == (page.items.count == limit))
            keys += page.items.compactMap(key.key(of:))
            request.after = page.isCut ? keys.last.map { ($0, nil) } : nil
        } while request.after != nil && keys.count < 1000
        return keys
    }

    @Test(arguments: 0..<4 as Range<UInt64>)
    func `queries equal a sorted list, whatever intents lie between the items`(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed)
        func draw() -> ByteBuffer {
            ByteBuffer(bytes: (0...generator.below(3)).map { _ in [0, 1, 255][Int(generator.below(3))] as UInt8 })
        }
        let key = KeySchema(partition: KeyAttribute("p", .string), sort: KeyAttribute("s", .binary))
        let shop = Shop(key: key)
        var expected: [ByteBuffer] = []
        for sort in (0..<60).map({ _ in draw() }).distinct {
            func change(_ action: ItemChange.Action, _ partition: String) -> ItemChange {
                ItemChange(
                    action, Item(item("p=\(partition)").attributes + [Item.Attribute(bytes("s"), .binary(sort))]))
            }
            let (wasThere, isPut) = (generator.chance(1, in: 2), generator.chance(1, in: 2))
            if wasThere { shop.write([change(.put, "a")]) }
            shop.failing = [[], [.decide], [.resolve]][Int(generator.below(3))]
            let isApplied = shop.write([change(.put, "ab"), change(isPut ? .put : .delete, "a")]) == "written"
            if isApplied ? isPut : wasThere { expected.append(sort) }
        }
        for _ in 0..<40 {
            let range = KeyRange(
                start: generator.chance(1, in: 3) ? ByteBuffer() : draw(),
                end: generator.chance(1, in: 3) ? nil : draw())
            let isReversed = generator.chance(1, in: 2)
            let found = try readAll(
                .partition(bytes("a"), sortKeys: range, isReversed: isReversed), limit: 1 << generator.below(6),
                key: key, in: shop)
            #expect(
                found.map(\.sort) == expected.filter(range.contains).sorted { $0.precedes($1, isReversed: isReversed) })
        }
    }

    @Test(arguments: [1, 3, 64, 201]) func `each item is in exactly one segment`(count: Int) throws {
        let shop = Shop()
        for number in 0..<150 { shop.write([put("p=k\(number)")]) }
        var all: [ItemKey] = []
        for segment in 0..<count {
            let keys = try readAll(.segment(segment, of: count), limit: 17, key: Shop.key, in: shop)
            #expect(keys.allSatisfy { PageRequest.segment(of: $0.partition, among: count) == segment })
            all += keys
        }
        #expect(all.count == 150 && Set(all).count == 150)
    }

    @Test(arguments: [("p=b c=red n=2", true), ("p=b n=2", false)])
    func `a local index gives the item of a committed intent, if that has an entry`(text: String, hasEntry: Bool) throws
    {
        let shop = Shop()
        let key = KeySchema(partition: KeyAttribute("p", .string), sort: KeyAttribute("c", .string))
        shop.edit { $0.schema.indexes = [IndexSchema(name: "l", key: key, isGlobal: false, projected: [])] }
        shop.write([put("p=b c=red n=1")])
        shop.failing = [.resolve]
        shop.write([put("p=a"), put(text)])
        var request = PageRequest(table: 0, .segment(0, of: 1))
        (request.index, request.fetchesItems) = (0, true)
        #expect(try shop.page(request).items == (hasEntry ? [item(text)] : []))
    }

    @Test func `the intent on an entry with the longest keys fits into a group`() {
        let key = ItemKey(partition: ByteBuffer(repeating: 0, count: 2048), sort: ByteBuffer(repeating: 0, count: 1024))
        #expect(Intents.key(on: RowKeys.row(key, in: 1, of: key)).readableBytes <= GroupLimits.keyBytes)
    }
}
