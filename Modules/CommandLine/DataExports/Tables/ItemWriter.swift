import CommandSupport

/// Puts items into a table, in several batches at once. Those with the same key take effect in their order.
package struct ItemWriter {
    /// The node does not accept the item with a number.
    struct Rejection: Error, CustomStringConvertible {
        let item: JSONSlice
        let number: Int
        let description: String
    }

    private typealias Entry = (item: JSONSlice, number: Int)

    private static let batchLimit: Int = 25
    private static let waitingLimit: (count: Int, bytes: Int) = (8 * batchLimit, 2 << 20)

    private let table: RemoteTable
    private let keyNames: [String]
    private var waiting: [Entry] = []
    private var keys: Set<[String]> = []
    private var byteCount: Int = 0
    /// The number of the item up to which all are written.
    private(set) var written: Int = 0
    /// The number of written items whose key the table had; `nil` if they are not counted, or cannot be read.
    private(set) var replaced: Int?

    /// `replaced` is the number from which the count of replaced items goes on.
    package init(into table: RemoteTable, _ definition: TableDefinition, replaced: Int? = nil) {
        (self.table, keyNames) = (table, definition.keyNames)
        self.replaced = replaced
    }

    var waitingCount: Int { waiting.count }

    /// Returns a text that all spellings of a key's value share, as few other values do.
    static func likeness(of value: JSONSlice?) -> String {
        guard let (type, content) = value?.members?.first, let text = content.string else { return "" }
        guard type == "N" else { return text }
        let digits: String = text.prefix { $0 != "e" && $0 != "E" }.filter(\.isNumber)
        return String(digits.drop { $0 == "0" }.reversed().drop { $0 == "0" })
    }

    package mutating func add(_ item: JSONSlice, number: Int) async throws {
        let key: [String] = keyNames.map { Self.likeness(of: item[$0]) }
        if keys.contains(key) || waiting.count == Self.waitingLimit.count || byteCount >= Self.waitingLimit.bytes {
            try await flush()
        }
        keys.insert(key)
        waiting.append((item, number))
        byteCount += item.bytes.count
    }

    /// Writes the waiting items. Throws the ``Rejection`` with the lowest number, if there is one.
    package mutating func flush() async throws {
        if let before = replaced {
            do {
                replaced = try await forEachBatch { [self] in try await countStored($0) }.reduce(before, +)
            } catch let refusal as TableClient.Refusal where refusal.isAboutInput || refusal.status == .denied {
                // A token may only write. If a key is invalid, the write finds its item.
                replaced = nil
            }
        }
        let rejections: [Rejection?] = try await forEachBatch { [self] in try await write($0) }
        if let first = rejections.compactMap(\.self).min(by: { $0.number < $1.number }) {
            written = first.number - 1
            throw first
        }
        (written, waiting, keys, byteCount) = (waiting.last?.number ?? written, [], [], 0)
    }

    private func forEachBatch<Output: Sendable>(
        _ work: @escaping @Sendable (ArraySlice<Entry>) async throws -> Output
    ) async throws -> [Output] {
        try await withThrowingTaskGroup(of: Output.self) { group in
            for start in stride(from: 0, to: waiting.count, by: Self.batchLimit) {
                group.addTask { try await work(waiting[start...].prefix(Self.batchLimit)) }
            }
            return try await group.reduce(into: []) { $0.append($1) }
        }
    }

    /// Returns how many of the keys of a batch the table has. A batch of writes does not tell that.
    private func countStored(_ batch: ArraySlice<Entry>) async throws -> Int {
        var count = 0
        var unread: JSONSlice? = JSONSlice(members: [
            ("Keys", JSONSlice(elements: batch.map { JSONSlice(members: $0.item.picking(keyNames)) })),
            ("AttributesToGet", JSONSlice(elements: keyNames.map { JSONSlice(string: $0) })),
        ])
        // A call that reads no key fails.
        while unread != nil {
            let reply = try await table.client.call(
                "BatchGetItem", [("RequestItems", JSONSlice(members: [(table.name, unread)]))])
            count += reply["Responses"]?[table.name]?.elements.count ?? 0
            unread = reply["UnprocessedKeys"]?[table.name]
        }
        return count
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
                return Rejection(item: item, number: number, description: refusal.description)
            }
        }
        return nil
    }
}
