/// Puts items into a table, in several batches at once. Those with the same key take effect in their order.
struct ItemWriter {
    /// The node does not accept the item with a number.
    struct Rejection: Error, CustomStringConvertible {
        let number: Int
        let description: String
    }

    private typealias Entry = (item: JSONSlice, number: Int)

    /// With the waiting items, such a one still fits into a frame.
    static let itemByteLimit: Int = 8 << 20
    private static let batchLimit: Int = 25
    private static let waitingLimit: (count: Int, bytes: Int) = (8 * batchLimit, 2 << 20)

    private let table: RemoteTable
    private let keyNames: [String]
    private var waiting: [Entry] = []
    private var keys: Set<[String]> = []
    private var byteCount: Int = 0
    /// The number of the item up to which all are written.
    private(set) var written: Int = 0

    init(into table: RemoteTable, _ definition: TableDefinition) {
        (self.table, keyNames) = (table, definition.keyNames)
    }

    /// Returns a text that all spellings of a key's value share, as few other values do.
    static func likeness(of value: JSONSlice?) -> String {
        guard let (type, content) = value?.members?.first, let text = content.string else { return "" }
        guard type == "N" else { return text }
        let digits: String = text.prefix { $0 != "e" && $0 != "E" }.filter(\.isNumber)
        return String(digits.drop { $0 == "0" }.reversed().drop { $0 == "0" })
    }

    mutating func add(_ item: JSONSlice, number: Int) async throws {
        let key: [String] = keyNames.map { Self.likeness(of: item[$0]) }
        if keys.contains(key) || waiting.count == Self.waitingLimit.count || byteCount >= Self.waitingLimit.bytes {
            try await flush()
        }
        keys.insert(key)
        waiting.append((item, number))
        byteCount += item.bytes.count
    }

    /// Writes the waiting items. Throws the ``Rejection`` with the lowest number, if there is one.
    mutating func flush() async throws {
        let rejections: [Rejection?] = try await withThrowingTaskGroup(of: Rejection?.self) { [self] group in
            for start in stride(from: 0, to: waiting.count, by: Self.batchLimit) {
                group.addTask { try await write(waiting[start...].prefix(Self.batchLimit)) }
            }
            return try await group.reduce(into: []) { $0.append($1) }
        }
        if let first = rejections.compactMap(\.self).min(by: { $0.number < $1.number }) {
            written = first.number - 1
            throw first
        }
        (written, waiting, keys, byteCount) = (waiting.last?.number ?? written, [], [], 0)
    }

    private func write(_ batch: ArraySlice<Entry>) async throws -> Rejection? {
        let puts: [JSONSlice] = batch.map {
            JSONSlice(members: [("PutRequest", JSONSlice(members: [("Item", $0.item)]))])
        }
        do {
            let reply: JSONSlice = try await table.client.call(
                "BatchWriteItem", [("RequestItems", JSONSlice(members: [(table.name, JSONSlice(elements: puts))]))])
            if reply["UnprocessedItems"]?[table.name] == nil { return nil }
        } catch let refusal as TableClient.Refusal where refusal.isAboutInput {}
        // One by one, which finds the item and the reason, and relieves a node that is overloaded.
        for (item, number) in batch {
            do { try await table.call("PutItem", [("Item", item)]) } catch let refusal as TableClient.Refusal
                where refusal.isAboutInput
            {
                return Rejection(number: number, description: refusal.description)
            }
        }
        return nil
    }
}
