import StateMachines

extension KeyAttribute {
    package var valueKind: Value.Kind { kind == .string ? .string : kind == .number ? .number : .binary }

    package func isNamed(_ other: ByteBuffer) -> Bool { other.withUnsafeReadableBytes { $0.elementsEqual(name.utf8) } }

    fileprivate var emptiness: String {
        "The AttributeValue for a key attribute cannot contain an empty \(kind == .string ? "string" : "binary") value."
    }

    fileprivate func bytes(in item: Item, limit: Int) -> ByteBuffer? {
        guard let value = item[name], value.kind == valueKind, let bytes = value.keyBytes else { return nil }
        return 1...limit ~= bytes.readableBytes ? bytes : nil
    }
}

extension KeySchema {
    package static let mismatch: TableError = .validation("The provided key element does not match the schema")
    private static let partitionByteLimit: Int = 2048
    private static let sortByteLimit: Int = 1024

    package var attributes: [KeyAttribute] { sort.map { [partition, $0] } ?? [partition] }
    package var names: [String] { attributes.map(\.name) }

    /// Returns the key of an item; `nil` if an attribute is missing, of another type, empty or too long.
    package func key(of item: Item) -> ItemKey? {
        guard let first = partition.bytes(in: item, limit: Self.partitionByteLimit) else { return nil }
        guard let sort else { return ItemKey(partition: first) }
        return sort.bytes(in: item, limit: Self.sortByteLimit).map { ItemKey(partition: first, sort: $0) }
    }

    /// Returns the key of an item, or throws the reason why it has none.
    package func checkedKey(of item: Item) throws(TableError) -> ItemKey {
        if let key = key(of: item) { return key }
        for attribute in attributes {
            guard let value = item[attribute.name] else {
                throw .parameter("Missing the key \(attribute.name) in the item")
            }
            guard value.kind == attribute.valueKind else {
                throw .parameter(
                    "Type mismatch for key \(attribute.name) expected: \(attribute.valueKind) actual: \(value.kind)")
            }
            try checkSize(of: value, for: attribute)
        }
        throw Self.mismatch
    }

    /// Returns the key that a request gives, which must have no other attributes.
    package func key(exactly given: Item) throws(TableError) -> ItemKey {
        guard given.attributes.count == (sort == nil ? 1 : 2) else { throw Self.mismatch }
        if let key = key(of: given) { return key }
        guard attributes.allSatisfy({ given[$0.name]?.kind == $0.valueKind }) else { throw Self.mismatch }
        return try checkedKey(of: given)
    }

    func checkSize(of value: Value, for attribute: KeyAttribute) throws(TableError) {
        guard value.byteCount > 0 else {
            throw .validation(
                "One or more parameter values are not valid. \(attribute.emptiness) Key: \(attribute.name)")
        }
        if attribute.name.utf8.elementsEqual(partition.name.utf8) {
            guard value.byteCount > Self.partitionByteLimit else { return }
            throw .parameter("Size of hashkey has exceeded the maximum size limit of2048 bytes")
        }
        guard value.byteCount > Self.sortByteLimit else { return }
        throw .parameter("Aggregated size of all range keys has exceeded the size limit of 1024 bytes")
    }
}

extension TableSchema {
    /// Returns the attributes of an item that an index has.
    package func entry(for item: Item, in index: IndexSchema) -> Item { names(in: index).map(item.keeping) ?? item }

    /// Returns the names of the attributes that an index has; `nil` for all.
    package func names(in index: IndexSchema) -> [String]? { index.projected.map { key.names + index.key.names + $0 } }

    /// Throws if an attribute does not fit an index. An update may leave one as it is, for it can predate the index.
    func checkIndexKeys(of item: Item, updating old: Item?) throws(TableError) {
        for index in indexes {
            for attribute in index.key.attributes {
                guard let value = item[attribute.name], value != old?[attribute.name] else { continue }
                guard value.kind == attribute.valueKind else {
                    throw .parameter(
                        "Type mismatch for Index Key \(attribute.name) Expected: \(attribute.valueKind) "
                            + "Actual: \(value.kind) IndexName: \(index.name)")
                }
                guard value.byteCount > 0 else {
                    let reason: String =
                        old == nil
                        ? "A value specified for a secondary index key is not supported. \(attribute.emptiness) "
                            + "IndexName: \(index.name), IndexKey: \(attribute.name)"
                        : "The update expression attempted to update a secondary index key to a value that is not "
                            + "supported. \(attribute.emptiness)"
                    throw .validation("One or more parameter values are not valid. \(reason)")
                }
                try index.key.checkSize(of: value, for: attribute)
            }
        }
    }
}
