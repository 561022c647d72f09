import StateMachines
import TableItems

/// Reads values such as `{"N": "1"}`, and items of them.
struct ValueReader {
    /// It stops at more values than any item has, which would take far more memory than their JSON.
    private var count: Int = 0

    mutating func item(_ json: inout JSONReader, depth: Int = 1) throws(TableError) -> Item {
        guard try json.begin("{") else { return Item() }
        var attributes: [Item.Attribute] = []
        if depth == 1 { attributes.reserveCapacity(8) }
        repeat {
            let name: ByteBuffer = try json.name()
            try Item.check(name: name)
            attributes.append(Item.Attribute(name, try value(&json, depth: depth)))
        } while try json.continues(until: "}")
        return Item(consume attributes)
    }

    mutating func value(_ json: inout JSONReader, depth: Int = 1) throws(TableError) -> Value {
        guard depth <= Value.depthLimit else { throw Value.tooDeep }
        var value: Value?
        if try json.begin("{") {
            repeat {
                let name: ByteBuffer = try json.name()
                if json.skip("null") { continue }
                guard let kind = Value.Kind(name: String(buffer: name)) else {
                    _ = try json.anyValue()
                    continue
                }
                guard value == nil else { throw Self.needsOneType("has more than one datatypes set") }
                value = try content(kind, &json, depth: depth)
            } while try json.continues(until: "}")
        }
        guard let value else { throw Self.needsOneType("is empty") }
        return value
    }

    private static func needsOneType(_ flaw: String) -> TableError {
        .validation("Supplied AttributeValue \(flaw), must contain exactly one of the supported datatypes")
    }

    private mutating func content(_ kind: Value.Kind, _ json: inout JSONReader, depth: Int) throws(TableError) -> Value
    {
        count += 1
        guard count <= Item.byteLimit else { throw .validation("Item size has exceeded the maximum allowed size") }
        switch kind {
        case .string: return .string(try json.string())
        case .number: return .number(try Number(text: json.string()))
        case .boolean: return .boolean(try json.flag())
        case .map: return .map(try item(&json, depth: depth + 1))
        case .binary:
            if let bytes = Base64.standard.decode(try json.string()) { return .binary(bytes) }
            throw TableError(.serialization, "A binary value is not valid Base64 with padding")
        case .null:
            guard try json.flag() else { throw .parameter("Null attribute value types must have the value of true") }
            return .null
        case .list, .stringSet, .numberSet, .binarySet:
            var values: [Value] = []
            while try values.isEmpty ? json.begin("[") : json.continues(until: "]") {
                if let member = kind.member {
                    values.append(try content(member, &json, depth: depth))
                } else {
                    values.append(try value(&json, depth: depth + 1))
                }
            }
            return kind == .list ? .list(values) : .set(try ValueSet(kind, values))
        }
    }
}
