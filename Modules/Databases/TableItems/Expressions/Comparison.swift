import StateMachines

/// The smallest part of a condition that is true or false.
struct Comparison: Equatable, Sendable {
    enum Operator: String, Sendable, Packable {
        case equal = "="
        case unequal = "<>"
        case less = "<"
        case atMost = "<="
        case greater = ">"
        case atLeast = ">="
        case between = "BETWEEN"
        case among = "IN"
        case exists = "attribute_exists"
        case isAbsent = "attribute_not_exists"
        case hasType = "attribute_type"
        case beginsWith = "begins_with"
        case contains

        /// The number of its operands. Only `IN` can have more.
        var operandCount: Int { self == .between ? 3 : self == .exists || self == .isAbsent ? 1 : 2 }
    }

    let test: Operator
    let operands: [Operand]

    init(_ test: Operator, _ operands: [Operand]) throws(TableError) {
        (self.test, self.operands) = (test, operands)
        let name: String = test.rawValue
        try operands.check(count: test == .among ? max(2, operands.count) : test.operandCount, for: name)
        switch test {
        case .equal, .unequal, .contains: break
        case .less, .atMost, .greater, .atLeast: try operands.check(for: name, allowing: \.isOrdered)
        case .exists, .isAbsent: try operands.checkPathIsFirst(for: name)
        case .beginsWith: try operands.check(for: name) { $0 == .string || $0 == .binary }
        case .among:
            guard operands.count > 101 else { break }
            throw .validation(
                "The IN operator is provided with too many operands; number of operands: \(operands.count - 1)")
        case .hasType:
            try [operands[1]].check(for: name) { $0 == .string }
            guard let type = operands[1].constant?.quoted else {
                throw .validation("Incorrect operand type for operator or function; \(name) needs a value as its type")
            }
            guard Value.Kind(name: type) == nil else { break }
            throw .validation("Invalid attribute type name found; type: \(type), valid types: \(Value.Kind.allCases)")
        case .between:
            try operands.check(for: name, allowing: \.isOrdered)
            guard let low = operands[1].constant, let high = operands[2].constant, high.precedes(low) != false
            else { break }
            let rule: String =
                low.kind == high.kind
                ? "upper bound to be greater than or equal to lower bound" : "same data type for lower and upper bounds"
            throw .validation(
                "The BETWEEN operator requires \(rule); lower bound operand: AttributeValue: "
                    + "{\(low.kind):\(low.quoted)}, upper bound operand: AttributeValue: {\(high.kind):\(high.quoted)}")
        }
        if case .path(let path) = operands[0], operands.dropFirst().contains(operands[0]) {
            throw .validation(
                "The first operand must be distinct from the remaining operands for this operator or function; "
                    + "operator: \(name), first operand: \(path)")
        }
    }

    func holds(for item: Item) -> Bool {
        guard let left = operands[0].value(in: item) else { return test == .isAbsent || test == .unequal }
        let right: Value? = operands.count > 1 ? operands[1].value(in: item) : nil
        return switch test {
        case .exists: true
        case .isAbsent: false
        case .equal: left == right
        case .unequal: left != right
        case .less: right.flatMap(left.precedes) == true
        case .atLeast: right.flatMap(left.precedes) == false
        case .greater: right?.precedes(left) == true
        case .atMost: right?.precedes(left) == false
        case .between: right.flatMap(left.precedes) == false && operands[2].value(in: item)?.precedes(left) == false
        case .among: operands.dropFirst().contains { $0.value(in: item) == left }
        case .hasType: right?.quoted == left.kind.description
        case .beginsWith, .contains: right.map { finds($0, in: left) } ?? false
        }
    }

    private func finds(_ part: Value, in whole: Value) -> Bool {
        switch (whole, part) {
        case (.string(let whole), .string(let part)), (.binary(let whole), .binary(let part)):
            test == .beginsWith
                ? whole.begins(with: part)
                : whole.withUnsafeReadableBytes { text in part.withUnsafeReadableBytes { Self.finds($0, in: text) } }
        case (.set(let set), _): test == .contains && set.contains(part)
        case (.list(let values), _): test == .contains && values.contains(part)
        default: false
        }
    }

    /// Searches in linear time (Knuth, Morris and Pratt), because both can have 400 KB.
    private static func finds(_ part: UnsafeRawBufferPointer, in text: UnsafeRawBufferPointer) -> Bool {
        guard !part.isEmpty, part.count <= text.count else { return part.isEmpty }
        var (borders, matched): ([Int], Int) = ([0], 0)
        func advance(by byte: UInt8) -> Int {
            while matched > 0, part[matched] != byte { matched = borders[matched - 1] }
            if part[matched] == byte { matched += 1 }
            return matched
        }
        for byte in part.dropFirst() { borders.append(advance(by: byte)) }
        matched = 0
        return text.contains { advance(by: $0) == part.count }
    }
}

extension Comparison: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (test, operands) = try (buffer.unpack(), buffer.unpack())
        guard operands.count >= test.operandCount else { throw .invalid("operands") }
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(test, operands) }
}
