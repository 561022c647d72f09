import StateMachines

// The stored form of items. The page of the module has its layout.

/// The most bytes of a count or a length in a buffer.
private let countByteLimit: Int = 5

extension Item: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self = try buffer.decodeFields { reader throws(DecodingFailure) in try Item(from: &reader, depth: 1) }
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.writeFields(byteLimit: packedByteLimit, write) }

    fileprivate init(from reader: inout FieldReader, depth: Int) throws(DecodingFailure) {
        let count: Int = try reader.decodeCount(limit: reader.readableBytes, "attributes")
        var attributes: [Attribute] = []
        attributes.reserveCapacity(min(count, 64))
        for _ in 0..<count {
            let name: ByteBuffer = try reader.decodePrefixed(limit: .max, "name")
            attributes.append(Attribute(name, try Value(from: &reader, depth: depth)))
        }
        guard let item = Item(ascending: attributes) else { throw .invalid("order of attributes") }
        self = item
    }

    fileprivate var packedByteLimit: Int {
        attributes.reduce(countByteLimit) { $0 + countByteLimit + $1.name.readableBytes + $1.value.packedByteLimit }
    }

    fileprivate func write(to writer: inout FieldWriter) {
        writer.writeVarint(UInt64(attributes.count))
        for attribute in attributes {
            writer.writePrefixed(attribute.name)
            attribute.value.write(to: &writer)
        }
    }
}

extension Value: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self = try buffer.decodeFields { reader throws(DecodingFailure) in try Value(from: &reader, depth: 1) }
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.writeFields(byteLimit: packedByteLimit, write) }

    /// Reads a value. The members of a set have a known type, which is not written.
    fileprivate init(from reader: inout FieldReader, depth: Int, known: Kind? = nil) throws(DecodingFailure) {
        guard known != nil || depth <= Self.depthLimit else { throw .tooLarge("depth", limit: Self.depthLimit) }
        guard let kind = known != nil ? known : Kind(rawValue: try reader.decodeInteger("type")) else {
            throw .invalid("type")
        }
        switch kind {
        case .string: self = .string(try reader.decodePrefixed(limit: .max, "string"))
        case .number: self = .number(try Number(from: &reader))
        case .binary: self = .binary(try reader.decodePrefixed(limit: .max, "binary"))
        case .boolean: self = .boolean(try reader.decodeCount(limit: 1, "flag") == 1)
        case .null: self = .null
        case .map: self = .map(try Item(from: &reader, depth: depth + 1))
        case .list, .stringSet, .numberSet, .binarySet:
            var values: [Value] = []
            for _ in 0..<(try reader.decodeCount(limit: reader.readableBytes, "elements")) {
                values.append(try Value(from: &reader, depth: depth + 1, known: kind.member))
            }
            guard let value = kind == .list ? .list(values) : ValueSet(kind, ascending: values).map(Value.set) else {
                throw .invalid("set")
            }
            self = value
        }
    }

    fileprivate var packedByteLimit: Int {
        switch self {
        case .string(let bytes), .binary(let bytes): 1 + countByteLimit + bytes.readableBytes
        case .number: 1 + Number.packedByteLimit
        case .boolean, .null: 2
        case .list(let values): values.reduce(1 + countByteLimit) { $0 + $1.packedByteLimit }
        case .map(let item): 1 + item.packedByteLimit
        case .set(let set): Value.list(set.members).packedByteLimit
        }
    }

    fileprivate func write(to writer: inout FieldWriter) {
        writer.writeInteger(kind.rawValue)
        writeContent(to: &writer)
    }

    private func writeContent(to writer: inout FieldWriter) {
        switch self {
        case .string(let bytes), .binary(let bytes): writer.writePrefixed(bytes)
        case .number(let number): number.write(to: &writer)
        case .boolean(let flag): writer.writeVarint(flag ? 1 : 0)
        case .null: break
        case .map(let item): item.write(to: &writer)
        case .list(let values):
            writer.writeVarint(UInt64(values.count))
            for value in values { value.write(to: &writer) }
        case .set(let set):
            writer.writeVarint(UInt64(set.members.count))
            for member in set.members { member.writeContent(to: &writer) }
        }
    }
}
