import Causality
import StateMachines
import TableEngine
import TableItems

/// The clients and the administrator of a primary, who change its data.
struct ModelPrimary {
    var data: SiteData = SiteData()
    private var generator: SeededGenerator
    private var writeCount: Int = 0

    init(seed: UInt64) {
        generator = SeededGenerator(seed: seed)
    }

    /// Creates a table with a time to live, which replaces any other of that name.
    mutating func create(_ name: String) {
        var table = TableAdministrator.newTable(name)
        table.schema.id = generator.next()
        table.schema.expiry = ExpirySchema(attribute: "t")
        data.tables[name] = SiteData.StoredTable(definition: table)
    }

    mutating func put(_ name: ItemName, into table: String, colour: Int?, expiry: Int? = nil) {
        func number(_ value: Int?) -> Value? { value.map { .number(Number($0)) } }
        writeCount += 1
        let rest = Item(["w": number(writeCount), "c": number(colour), "t": number(expiry)])
        data.tables[table]?.items[name] = Item(name.key.attributes + rest.attributes)
    }

    /// Gives a key new siblings. Their versions repeat, like those of a key that was reaped.
    mutating func write(_ key: ByteBuffer, siblings: Int = 1, expiry: UInt64 = 0, padding: Int = 0) {
        var object = Object()
        for writer in 1...UInt64(siblings) {
            writeCount += 1
            let sibling = Sibling(
                dot: Dot(actor: ActorID(node: NodeID(high: 1, low: writer), epoch: 1), counter: 1),
                timestamp: HybridTimestamp(milliseconds: UInt64(writeCount)), expiry: writer == 1 ? expiry : 0,
                content: writer == 3
                    ? .tombstone
                    : .value(
                        ByteBuffer(string: "\(writeCount)" + String(repeating: " ", count: padding)), contentType: ""))
            object.merge(Object(sibling))
        }
        data.keys[key] = object
    }

    /// Makes some changes. Parts are often left alone, so that the marks of their groups stay behind.
    mutating func work() {
        for name in ItemName.tables where generator.chance(2, in: 3) {
            redefine(name)
            for _ in 0...draw(below: 5) { changeItem(of: name) }
        }
        for number in SiteData.databases.indices where generator.chance(1, in: 2) {
            for _ in 0...draw(below: 4) { data.perform(drawCommand(), in: number) }
        }
        for key in SiteData.keyNames where generator.chance(1, in: 3) {
            let expiries: [UInt64] = [0, 0, 1, UInt64(SiteData.distant) * 1000]
            write(key, siblings: 1 + draw(below: 3), expiry: expiries[draw(below: 4)])
            if generator.chance(2, in: 5) { data.keys[key] = nil }
        }
    }

    private mutating func draw(below limit: Int) -> Int { Int(generator.below(UInt64(limit))) }

    private mutating func redefine(_ name: String) {
        guard var schema = data.tables[name]?.definition.schema else { return create(name) }
        switch draw(below: 20) {
        case 0: return create(name)
        case 1: data.tables[name] = nil
        case 2: schema.expiry = schema.expiry == nil ? ExpirySchema(attribute: "t") : nil
        case 3 where schema.indexes.last?.isGlobal == true: schema.indexes.removeLast()
        case 3, 4: schema.indexes.append(TableAdministrator.index(schema.indexes.count + 1))
        default: break
        }
        data.tables[name]?.definition.schema = schema
    }

    private mutating func changeItem(of table: String) {
        let name = ItemName(round: draw(below: 2), place: draw(below: 4))
        let expiries: [Int?] = [nil, SiteData.soon, SiteData.distant + writeCount]
        let colour: Int? = generator.chance(1, in: 5) ? nil : draw(below: 6)
        put(name, into: table, colour: colour, expiry: expiries[draw(below: 3)])
        if generator.chance(1, in: 4) { data.tables[table]?.items[name] = nil }
    }

    private mutating func drawCommand() -> String {
        writeCount += 1
        let key = ["text", "hash", "list"][draw(below: 3)]
        return switch draw(below: 20) {
        case 0: "FLUSHDB"
        case 1: "DEL \(key)"
        case 2, 3: "LPOP list"
        case 4, 5: "PERSIST \(key)"
        case 6...9: "EXPIREAT \(key) \(SiteData.soon)"
        case 10...12: "SET text \(writeCount)"
        case 13...15: "RPUSH list \(writeCount) \(String(repeating: "x", count: 200))"
        default: "HSET hash \(draw(below: 4)) \(writeCount)"
        }
    }
}
