import StateMachines

/// Reads one value, item by item. It holds at most one packed node.
package final class RDBValue {
    package let kind: RDBKind
    /// Whether a field that was read has an expiry of its own, which its item lacks.
    package private(set) var hasFieldExpiry: Bool = false

    private let input: RDBInput
    private let layout: ValueLayout
    private let skippedBefore: Int
    /// The type of a value that was skipped as a whole.
    private var skippedType: String?
    /// The items or nodes that have not been begun.
    private var left: Int = 1
    private var node: PackedNode?
    private var stream: StreamReader?

    init(_ form: (RDBKind, ValueLayout), from input: RDBInput) throws {
        (kind, layout, self.input, skippedBefore) = (form.0, form.1, input, input.skippedCount)
        // The earliest expiry of a field.
        if layout == .counted(.expiryBeforeField) || layout == .packed(.listpack, hasExpiries: true) {
            try input.skip(8)
        }
        switch layout {
        case .string, .packed: break
        case .counted, .quicklist: left = try input.count()
        case .stream(let version): stream = try StreamReader(input, version: version)
        case .module: skippedType = "\(try input.skipModuleData()) of a module"
        case .array:
            try skipArray()
            skippedType = "array of Redis 8.8"
        }
        if skippedType != nil { left = 0 }
    }

    /// Begins to read a payload of `DUMP` whose footer has a version.
    package convenience init(payload input: RDBInput, version: Int) throws {
        try self.init(Self.form(input.integer(UInt8.self), version: version, in: input), from: input)
    }

    static func form(_ type: UInt8, version: Int, in input: RDBInput) throws -> (RDBKind, ValueLayout) {
        if let form = ValueLayout.of(type: type, version: version) { return form }
        throw input.failure("the type \(type) of RDB version \(version) is unknown", as: .unknown)
    }

    /// Why the items are not the whole value. Ask after the last one, and before the next key.
    package var flaw: String? {
        skippedType.map { "it has the type \($0)" }
            ?? (input.skippedCount > skippedBefore ? "it has a string or an entry that is too large" : nil)
    }

    /// Returns the next item, or `nil` after the last one.
    package func next() throws -> RDBItem? {
        if let stream { return try stream.next() }
        while true {
            if var current = node.take(), try !current.isAtEnd() {
                defer { node = current }
                return try item(in: &current)
            }
            guard left > 0 else { return nil }
            left -= 1
            try input.willWork(0)
            if let item = try advance() { return item }
        }
    }

    /// Reads and checks the remaining items.
    package func skip() throws {
        while try next() != nil {}
    }

    /// Reads an item or a node.
    private func advance() throws -> RDBItem? {
        if layout == .quicklist(.listpack) {
            let container: UInt64 = try input.number()
            if container == 1 { return try input.string().map(RDBItem.element) }
            guard container == 2 else { throw input.failure("the node of a list is malformed") }
        }
        switch layout {
        case .packed(let encoding, _), .quicklist(let encoding):
            node = try PackedNode(encoding, from: input)
            return nil
        case .counted(let extra) where kind == .hash:
            if extra == .expiryBeforeField, try input.number() != 0 { hasFieldExpiry = true }
            let (name, value): (ByteBuffer?, ByteBuffer?) = try (input.string(), input.string())
            if extra == .expiryAfterField, try input.integer(Int64.self) != -1 { hasFieldExpiry = true }
            guard let name, let value else { return nil }
            return .field(name, value: value)
        case .counted(let extra) where kind == .sortedSet:
            let name: ByteBuffer? = try input.string()
            let score: Double? = try extra == nil ? Double(bitPattern: input.integer(UInt64.self)) : scoreAsText()
            return try name.map { try scored($0, score) }
        default:
            return try input.string().map(RDBItem.element)
        }
    }

    private func item(in node: inout PackedNode) throws -> RDBItem {
        let first: ByteBuffer = try node.string()
        if kind == .sortedSet { return try scored(first, Double(node.string().numeral)) }
        guard kind == .hash else { return .element(first) }
        let value: ByteBuffer = try node.string()
        if case .packed(_, hasExpiries: true) = layout, try node.integer() != 0 { hasFieldExpiry = true }
        return .field(first, value: value)
    }

    private func skipArray() throws {
        let count = try input.count()
        // The index of the last insertion is optional.
        if try input.number() != 0 { _ = try input.number() }
        for _ in 0..<count {
            try input.willWork(0)
            // An element has an index, a tag, and a string or a number.
            _ = try input.number()
            switch try input.number() {
            case 0, 3: _ = try input.string()
            case 1, 2: try input.skip(8)
            default: throw input.failure("an element of an array is malformed")
            }
        }
    }

    private func scoreAsText() throws -> Double? {
        switch try input.integer(UInt8.self) {
        case 253: nil
        case 254: .infinity
        case 255: -.infinity
        case let length: Double(try input.bytes(Int(length)).numeral)
        }
    }

    private func scored(_ name: ByteBuffer, _ score: Double?) throws -> RDBItem {
        guard let score, !score.isNaN else { throw input.failure("a score is not a number") }
        return .scored(name, score: score)
    }
}
