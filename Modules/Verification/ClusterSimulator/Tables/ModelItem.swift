import StateMachines
import TableEngine
import TableItems

/// One of the four items that the clients use for a while. The first two share a partition key in the first table, and
/// the others are in the second.
struct ItemName: Hashable, Sendable {
    static let places: Range<Int> = 0..<4
    static let tables: [String] = ["indexed", "changing"]
    static let keySchema: KeySchema = KeySchema(partition: KeyAttribute("p", .string), sort: KeyAttribute("s", .number))

    let round: Int
    let place: Int

    var table: Int { place / 2 }
    var partition: ByteBuffer { ByteBuffer(string: "\(round)/\(max(place, 1))") }
    var address: ItemAddress {
        ItemAddress(table: table, key: ItemKey(partition: partition, sort: Number(4 * round + place).keyBytes))
    }
    var key: Item { Item(["p": .string(partition), "s": .number(Number(4 * round + place))]) }
}

/// What an item should have besides its key.
struct ModelItem: Hashable, Sendable {
    /// The number of the last request that has written it.
    var writer: Int
    /// The number of updates since the last put.
    var count: Int = 0
    /// The partition key of all global indexes, and the sort key of the local one.
    var colour: Int?
    /// Whether its time to live is over, so that it may go at any time.
    var isDoomed: Bool = false
}

extension ModelItem {
    init(_ item: Item) {
        self.init(
            writer: item.number("w") ?? -1, count: item.number("n") ?? 0, colour: item.number("c"),
            isDoomed: item.number("t") == TableNodes.epoch - 1)
    }
}

/// A change of an item, for the model and for the real table.
struct ModelAction: Sendable {
    enum Kind: Equatable, Sendable {
        case put(colour: Int?, isDoomed: Bool)
        /// Counts, rescues the item from its expiry, and may give it another colour.
        case update(colour: Int?)
        case delete
        case check
    }

    let name: ItemName
    let kind: Kind
    let writer: Int
    /// Whether the item has to exist, or must not; `nil` without a condition.
    let mustExist: Bool?

    func admits(_ item: ModelItem?) -> Bool { mustExist.map { $0 == (item != nil) } ?? true }

    func apply(to old: ModelItem?) -> ModelItem? {
        switch kind {
        case .put(let colour, let isDoomed): ModelItem(writer: writer, colour: colour, isDoomed: isDoomed)
        case .update(let colour): ModelItem(writer: writer, count: (old?.count ?? 0) + 1, colour: colour ?? old?.colour)
        case .delete: nil
        case .check: old
        }
    }

    /// Returns the real change, which reports the old item in any case.
    func change() throws(TableError) -> ItemChange {
        func number(_ value: Int?) -> Value? { value.map { .number(Number($0)) } }
        var change: ItemChange
        switch kind {
        case .put(let colour, let isDoomed):
            let rest: Item = Item([
                "w": number(writer), "c": number(colour),
                "t": number(isDoomed ? TableNodes.epoch - 1 : TableNodes.epoch + 100 * 86_400),
            ])
            change = ItemChange(.put, Item(name.key.attributes + rest.attributes))
        case .update(let colour):
            let values: Substitutions = try Substitutions(
                values: Item([":w": number(writer), ":c": number(colour), ":1": number(1)]))
            let text: String = "ADD n :1 REMOVE t SET w = :w" + (colour == nil ? "" : ", c = :c")
            change = ItemChange(.update(try Update(parsing: ByteBuffer(string: text), with: values)), name.key)
        case .delete: change = ItemChange(.delete, name.key)
        case .check: change = ItemChange(.check, name.key)
        }
        if let mustExist {
            let text: ByteBuffer = ByteBuffer(string: mustExist ? "attribute_exists(p)" : "attribute_not_exists(p)")
            change.condition = try Condition(parsing: text, as: "ConditionExpression", with: Substitutions())
        }
        (change.returned, change.returnsItemOnFailure) = (.allOld, true)
        return change
    }
}

extension Item {
    init(_ values: KeyValuePairs<String, Value?>) {
        self.init(values.compactMap { name, value in value.map { Attribute(ByteBuffer(string: name), $0) } })
    }

    /// Decodes a row. One that cannot be read fits no model.
    init(row: StoredItem) { self = (try? Item(packed: row.bytes)) ?? Item() }

    var name: ItemName { ItemName(round: (number("s") ?? 0) / 4, place: (number("s") ?? 0) % 4) }

    fileprivate func number(_ name: String) -> Int? { seconds(in: name).map(Int.init) }
}
