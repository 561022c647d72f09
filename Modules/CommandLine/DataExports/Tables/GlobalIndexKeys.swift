import CommandSupport

/// Finds the items that a table rejects only because of a global index. An export can have them, because an index that
/// is created later skips such items, and they stay in their table.
struct GlobalIndexKeys {
    /// The partition key or the sort key of an index.
    private struct Part {
        let index: String
        let attributes: [String]
        let byteLimit: Int
    }

    private var parts: [Part] = []
    /// The types of the attributes, without those that the table or a local index demands as well.
    private var types: [String: String] = [:]

    /// Takes `Table` of `DescribeTable`.
    init(of table: JSONSlice) {
        let fixed = ([table] + (table["LocalSecondaryIndexes"]?.elements ?? [])).flatMap(TableDefinition.keyNames(of:))
        for attribute in table["AttributeDefinitions"]?.elements ?? [] {
            guard let name = attribute["AttributeName"]?.string, !fixed.contains(name) else { continue }
            types[name] = attribute["AttributeType"]?.string
        }
        for index in table["GlobalSecondaryIndexes"]?.elements ?? [] {
            for (role, limit) in [("HASH", 2048), ("RANGE", 1024)] {
                let keys = index["KeySchema"]?.elements.filter { $0["KeyType"]?.string == role } ?? []
                let names = keys.compactMap { $0["AttributeName"]?.string }
                parts.append(Part(index: index["IndexName"]?.string ?? "", attributes: names, byteLimit: limit))
            }
        }
    }

    /// Returns the indexes for whose key an item has a value of another type, an empty one, or one that is too long.
    func indexes(rejecting item: JSONSlice) -> Set<String> {
        Set(parts.filter { !fits(item, $0) }.map(\.index))
    }

    private func fits(_ item: JSONSlice, _ part: Part) -> Bool {
        var sizes: [Int] = []
        for name in part.attributes {
            guard let (type, content) = ItemFormat.parts(of: item[name]) else { continue }
            let text = (content.string ?? "").utf8
            if let expected = types[name], type != expected || content == JSONSlice(string: "") { return false }
            sizes.append(type == "S" ? text.count : type == "B" ? text.count { $0 != UInt8(ascii: "=") } * 3 / 4 : 0)
        }
        return sizes.count < part.attributes.count || sizes.reduce(0, +) <= part.byteLimit
    }
}
