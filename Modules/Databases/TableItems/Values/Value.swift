import StateMachines

/// The value of an attribute. Text is kept as UTF-8, because Swift's strings are equal if they only look the same.
package enum Value: Equatable, Sendable {
    case string(ByteBuffer)
    case number(Number)
    case binary(ByteBuffer)
    case boolean(Bool)
    case null
    case list([Value])
    case map(Item)
    case set(ValueSet)

    /// The numbers are stored.
    package enum Kind: UInt8, CaseIterable, Sendable, CustomStringConvertible {
        case string, number, binary, stringSet, numberSet, binarySet, boolean, null, list, map

        private static let names: [String] = ["S", "N", "B", "SS", "NS", "BS", "BOOL", "NULL", "L", "M"]

        package init?(name: String) {
            guard let place = Self.names.firstIndex(of: name) else { return nil }
            self.init(rawValue: UInt8(place))
        }

        package var description: String { Self.names[Int(rawValue)] }
        /// Whether such values have an order, and can be keys.
        package var isOrdered: Bool { rawValue < 3 }
        /// The type of the members, if this is that of a set.
        package var member: Kind? { 3..<6 ~= rawValue ? Kind(rawValue: rawValue - 3) : nil }
    }

    /// The length of the longest path to a value of an item.
    package static let depthLimit: Int = 32
    package static let tooDeep: TableError = .validation(
        "Nesting Levels have exceeded supported limits: The item has more than \(depthLimit) nested levels")

    package var kind: Kind {
        switch self {
        case .string: .string
        case .number: .number
        case .binary: .binary
        case .boolean: .boolean
        case .null: .null
        case .list: .list
        case .map: .map
        case .set(let set): set.kind
        }
    }

    /// The size by DynamoDB's rules.
    package var byteCount: Int {
        switch self {
        case .string(let bytes), .binary(let bytes): bytes.readableBytes
        case .number(let number): number.byteCount
        case .boolean, .null: 1
        case .list(let values): values.reduce(3 + values.count) { $0 + $1.byteCount }
        case .map(let item): 3 + item.attributes.count + item.byteCount
        case .set(let set): set.members.reduce(0) { $0 + $1.byteCount }
        }
    }

    /// The number of levels, with its own.
    var depth: Int {
        switch self {
        case .list(let values): 1 + values.reduce(0) { max($0, $1.depth) }
        case .map(let item): 1 + item.attributes.reduce(0) { max($0, $1.value.depth) }
        default: 1
        }
    }

    /// Bytes in the order of the values of its type, if it can be a key.
    package var keyBytes: ByteBuffer? {
        switch self {
        case .string(let bytes), .binary(let bytes): bytes
        case .number(let number): number.keyBytes
        default: nil
        }
    }

    /// What the function `size` gives.
    var size: Value? {
        switch self {
        case .string(let text): .number(Number(String(buffer: text).utf16.count))
        case .binary(let bytes): .number(Number(bytes.readableBytes))
        case .list(let values): .number(Number(values.count))
        case .map(let item): .number(Number(item.attributes.count))
        case .set(let set): .number(Number(set.members.count))
        case .number, .boolean, .null: nil
        }
    }

    /// Returns whether it is less than another value; `nil` if the two have no order.
    package func precedes(_ other: Value) -> Bool? {
        switch (self, other) {
        case (.string(let left), .string(let right)), (.binary(let left), .binary(let right)): left.precedes(right)
        case (.number(let left), .number(let right)): left < right
        default: nil
        }
    }

    /// A string or a number as an error quotes it.
    var quoted: String {
        switch self {
        case .string(let text): String(buffer: text)
        case .number(let number): number.description
        default: "(\(byteCount) bytes)"
        }
    }
}
