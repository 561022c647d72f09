import CLua
import StateMachines

/// A copy of a value of Lua's.
enum LuaValue: Equatable {
    struct Field: Equatable {
        let key: LuaValue
        let value: LuaValue
    }

    case null
    case boolean(Bool)
    case number(Double)
    case string(ByteBuffer)
    /// The elements from index 1 up to the first that is nil, and the other entries.
    case table([LuaValue], [Field])
    /// A function, a coroutine or user data.
    case other

    static func array(_ elements: [LuaValue]) -> LuaValue { .table(elements, []) }

    static func text(_ text: String) -> LuaValue { .string(ByteBuffer(string: text)) }

    /// Returns a table with one field.
    static func table(_ name: String, _ value: LuaValue) -> LuaValue {
        .table([], [Field(key: .text(name), value: value)])
    }

    /// The elements of a table.
    var elements: [LuaValue] {
        if case .table(let elements, _) = self { elements } else { [] }
    }

    /// All entries of a table, or `nil` for another value.
    var entries: [Field]? {
        guard case .table(let elements, let fields) = self else { return nil }
        return elements.enumerated().map { Field(key: .number(Double($0 + 1)), value: $1) } + fields
    }

    /// A string up to its first zero byte, as Redis reads the texts of errors and statuses.
    var text: String? {
        guard case .string(let bytes) = self else { return nil }
        return String(decoding: bytes.readableBytesView.prefix { $0 != 0 }, as: UTF8.self)
    }

    /// A number, or a string of one, without its fraction.
    var integer: Int? {
        switch self {
        // What a processor of x86 makes of a number beyond the range, and therefore Redis.
        case .number(let number): Int(exactly: number.rounded(.towardZero)) ?? .min
        case .string: text.flatMap(Double.init).flatMap { LuaValue.number($0).integer }
        default: nil
        }
    }

    /// Returns a field of a table, or null.
    subscript(name: String) -> LuaValue {
        guard case .table(_, let fields) = self, !fields.isEmpty else { return .null }
        let key = LuaValue.text(name)
        return fields.first { $0.key == key }?.value ?? .null
    }
}

// The format of `toystore_lua_tag`. These bytes never leave the process.
extension LuaValue {
    init(readingFrom bytes: inout ByteBuffer) {
        switch toystore_lua_tag(rawValue: bytes.read()) {
        case .null: self = .null
        case .no: self = .boolean(false)
        case .yes: self = .boolean(true)
        case .number: self = .number(Double(bitPattern: bytes.read()))
        case .string: self = .string(bytes.readSlice(length: Int(bytes.read() as UInt32)) ?? ByteBuffer())
        case .table:
            let (elements, fields): (UInt32, UInt32) = (bytes.read(), bytes.read())
            self = .table(
                (0..<elements).map { _ in LuaValue(readingFrom: &bytes) },
                (0..<fields).map { _ in Field(key: LuaValue(readingFrom: &bytes), value: LuaValue(readingFrom: &bytes))
                })
        case .other, nil: self = .other
        }
    }

    func write(to bytes: inout ByteBuffer) {
        switch self {
        case .null, .other:
            bytes.write(.null)
        case .boolean(let isTrue):
            bytes.write(isTrue ? .yes : .no)
        case .number(let number):
            bytes.write(.number)
            bytes.writeInteger(number.bitPattern, endianness: .host)
        case .string(let string):
            bytes.write(.string)
            bytes.writeInteger(UInt32(string.readableBytes), endianness: .host)
            bytes.writeImmutableBuffer(string)
        case .table(let elements, let fields):
            bytes.write(.table)
            bytes.writeMultipleIntegers(UInt32(elements.count), UInt32(fields.count), endianness: .host)
            for element in elements { element.write(to: &bytes) }
            for field in fields {
                field.key.write(to: &bytes)
                field.value.write(to: &bytes)
            }
        }
    }
}

extension ByteBuffer {
    fileprivate mutating func read<Number: FixedWidthInteger>() -> Number {
        guard let number: Number = readInteger(endianness: .host) else {
            preconditionFailure("a value of the sandbox ends after \(readerIndex) bytes")
        }
        return number
    }

    fileprivate mutating func write(_ tag: toystore_lua_tag) { writeInteger(tag.rawValue) }
}
