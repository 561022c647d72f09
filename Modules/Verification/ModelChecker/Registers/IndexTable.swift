/// Gives each distinct value an index, so that a state needs a byte or two for it.
struct IndexTable<Index: FixedWidthInteger, Value: Hashable> {
    private var values: [Value] = []
    private var indices: [Value: Index] = [:]

    subscript(index: Index) -> Value { values[Int(index)] }

    mutating func index(of value: Value) -> Index {
        if let index = indices[value] { return index }
        guard let index = Index(exactly: values.count) else { preconditionFailure("too many of \(Value.self)") }
        values.append(value)
        indices[value] = index
        return index
    }
}
