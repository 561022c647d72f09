import StateMachines

extension KeyAttribute {
    package var valueKind: Value.Kind { kind == .string ? .string : kind == .number ? .number : .binary }

    package func isNamed(_ other: ByteBuffer) -> Bool { other.withUnsafeReadableBytes { $0.elementsEqual(name.utf8) } }

    fileprivate var emptiness: String {
        "The AttributeValue for a key attribute cannot contain an empty \(kind == .string ? "string" : "binary") value."
    }

    func checkIsNotEmpty(_ value: Value) throws(TableError) {
        guard value.byteCount == 0 else { return }
        throw .validation("One or more parameter values are not valid. \(emptiness) Key: \(name)")
    }
}

/// A part of a key. Its bytes are those of its values, of which each but the last is escaped and terminated.
extension [KeyAttribute] {
    /// Returns the bytes for an item; `nil` if an attribute is missing, of another type or empty.
    fileprivate func bytes(in item: Item) -> ByteBuffer? {
        var key: ByteBuffer = ByteBuffer()
        for (place, attribute) in enumerated() {
            guard let value = item[attribute.name], value.kind == attribute.valueKind, value.byteCount > 0 else {
                return nil
            }
            key = appending(value, at: place, to: key)
        }
        return key
    }

    /// Returns the bytes of the attributes before some place, followed by those of a value, or of its beginning.
    func appending(_ value: Value, at place: Int, to start: ByteBuffer, isWhole: Bool = true) -> ByteBuffer {
        let bytes: ByteBuffer = value.keyBytes ?? ByteBuffer()
        guard count > 1 else { return bytes }
        var key: [UInt8] = [UInt8](start.readableBytesView)
        for byte in bytes.readableBytesView {
            key.append(byte)
            if byte == 0, place < count - 1 { key.append(1) }
        }
        return ByteBuffer(bytes: isWhole && place < count - 1 ? key + [0, 0] : key)
    }
}

extension KeySchema {
    package static let mismatch: TableError = .validation("The provided key element does not match the schema")
    private static let partitionByteLimit: Int = 2048
    private static let sortByteLimit: Int = 1024

    package var attributes: [KeyAttribute] { partition + sort }
    package var names: [String] { attributes.map(\.name) }

    /// Returns the key of an item; `nil` if an attribute is missing, of another type, empty or too long.
    package func key(of item: Item) -> ItemKey? {
        guard let first = partition.bytes(in: item), first.readableBytes <= Self.partitionByteLimit,
            let second = sort.bytes(in: item), second.readableBytes <= Self.sortByteLimit
        else { return nil }
        return ItemKey(partition: first, sort: second)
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
            try attribute.checkIsNotEmpty(value)
        }
        try Self.checkSizes(partition: partition.bytes(in: item), sort: sort.bytes(in: item))
        throw Self.mismatch
    }

    /// Returns the key that a request gives, which must have no other attributes.
    package func key(exactly given: Item) throws(TableError) -> ItemKey {
        guard given.attributes.count == partition.count + sort.count else { throw Self.mismatch }
        if let key = key(of: given) { return key }
        guard attributes.allSatisfy({ given[$0.name]?.kind == $0.valueKind }) else { throw Self.mismatch }
        return try checkedKey(of: given)
    }

    static func checkSizes(partition: ByteBuffer?, sort: ByteBuffer?) throws(TableError) {
        guard partition?.readableBytes ?? 0 <= partitionByteLimit else {
            throw .parameter("Size of hashkey has exceeded the maximum size limit of2048 bytes")
        }
        guard sort?.readableBytes ?? 0 > sortByteLimit else { return }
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
        func changed(_ part: [KeyAttribute]) -> ByteBuffer? {
            part.contains { item[$0.name] != old?[$0.name] } ? part.bytes(in: item) : nil
        }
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
            }
            try KeySchema.checkSizes(partition: changed(index.key.partition), sort: changed(index.key.sort))
        }
    }
}
