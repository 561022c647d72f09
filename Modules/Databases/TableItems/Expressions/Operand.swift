import StateMachines

/// A part of an expression that gives a value.
package enum Operand: Equatable, Sendable {
    case value(Value)
    case path(Path)
    case call(Function, [Operand])

    package enum Function: String, Sendable, Packable {
        case size
        case ifNotExists = "if_not_exists"
        case listAppend = "list_append"
        case plus = "+"
        case minus = "-"

        var operandCount: Int { self == .size ? 1 : 2 }
    }

    static let depthLimit: Int = 34
    static let wrongType: TableError = .validation("An operand in the update expression has an incorrect data type")

    init(calling function: Function, _ operands: [Operand]) throws(TableError) {
        let name: String = function.rawValue
        try operands.check(count: function.operandCount, for: name)
        switch function {
        case .size: try operands.check(for: name) { $0 != .number && $0 != .boolean && $0 != .null }
        case .ifNotExists: try operands.checkPathIsFirst(for: name)
        case .listAppend:
            for case .call(.listAppend, _) in operands { throw .misuse(of: name) }
            try operands.check(for: name) { $0 == .list }
        case .plus, .minus: try operands.check(for: name) { $0 == .number }
        }
        self = .call(function, operands)
    }

    var constant: Value? { if case .value(let value) = self { value } else { nil } }

    /// The type of its value, if that is the same for all items.
    fileprivate var kind: Value.Kind? { if case .call(.size, _) = self { .number } else { constant?.kind } }

    var paths: [Path] {
        switch self {
        case .value: []
        case .path(let path): [path]
        case .call(_, let operands): operands.flatMap(\.paths)
        }
    }

    /// Returns its value in a condition, if it has one.
    func value(in item: Item) -> Value? {
        switch self {
        case .value(let value): value
        case .path(let path): path.value(in: item)
        case .call(let function, let operands): function == .size ? operands[0].value(in: item)?.size : nil
        }
    }

    /// Returns its value in an update, which needs one.
    func result(for item: Item) throws(TableError) -> Value {
        guard case .call(let function, let operands) = self, function != .size else {
            if let value = value(in: item) { return value }
            throw .validation("The provided expression refers to an attribute that does not exist in the item")
        }
        if function == .ifNotExists {
            if let value = operands[0].value(in: item) { return value }
            return try operands[1].result(for: item)
        }
        switch try (function, operands[0].result(for: item), operands[1].result(for: item)) {
        case (.plus, .number(let left), .number(let right)): return .number(try left.adding(right))
        case (.minus, .number(let left), .number(let right)): return .number(try left.adding(right.negated))
        case (.listAppend, .list(let left), .list(let right)):
            guard left.count + right.count <= Item.byteLimit else { throw Update.tooLarge }
            return .list(left + right)
        default: throw Self.wrongType
        }
    }
}

extension Operand: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) { try self.init(&buffer, depth: 1) }

    private init(_ buffer: inout ByteBuffer, depth: Int) throws(DecodingFailure) {
        guard depth <= Self.depthLimit else { throw .tooLarge("depth", limit: Self.depthLimit) }
        switch try buffer.decodeCount(limit: 2, "operand") {
        case 0: self = .value(try buffer.unpack())
        case 1: self = .path(try buffer.unpack())
        default:
            let function: Function = try buffer.unpack()
            var operands: [Operand] = []
            for _ in 0..<function.operandCount { operands.append(try Operand(&buffer, depth: depth + 1)) }
            self = .call(function, operands)
        }
    }

    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .value(let value): buffer.pack(0, value)
        case .path(let path): buffer.pack(1, path)
        case .call(let function, let operands):
            buffer.pack(2, function)
            for operand in operands { operand.encode(into: &buffer) }
        }
    }
}

/// The checks of the operands of an operator or a function.
extension [Operand] {
    func check(count expected: Int, for name: String) throws(TableError) {
        guard count != expected else { return }
        throw .validation(
            "Incorrect number of operands for operator or function; operator or function: \(name), "
                + "number of operands: \(count)")
    }

    func check(for name: String, allowing isAllowed: (Value.Kind) -> Bool) throws(TableError) {
        guard let kind = lazy.compactMap(\.kind).first(where: { !isAllowed($0) }) else { return }
        throw .validation(
            "Incorrect operand type for operator or function; operator or function: \(name), operand type: \(kind)")
    }

    func checkPathIsFirst(for name: String) throws(TableError) {
        if case .path = first { return }
        throw .validation("Operator or function requires a document path; operator or function: \(name)")
    }
}

extension TableError {
    static func misuse(of function: String) -> TableError {
        .validation("The function is not allowed to be used this way in an expression; function: \(function)")
    }
}
