import RedisCommands
import StateMachines

// Redis's conversions between replies and Lua's values. The version is the one that the script has chosen with
// `redis.setresp`, not that of its client.

extension LuaValue {
    /// Creates what `redis.call` returns for a reply.
    init(_ reply: Reply, version: ProtocolVersion) {
        func values(_ replies: [Reply]) -> [LuaValue] { replies.map { LuaValue($0, version: version) } }
        func pairs(_ replies: [Reply]) -> [Field] {
            let values = values(replies)
            return stride(from: 1, to: values.count, by: 2).map { Field(key: values[$0 - 1], value: values[$0]) }
        }
        self =
            switch (reply, version) {
            case (.status(let text), _): .table("ok", .text(text))
            case (.error(let text), _): .table("err", .text(text))
            case (.integer(let number), _): .number(Double(number))
            case (.bulk(let bytes), _): .string(bytes)
            case (.array(let elements), _): .array(values(elements))
            case (.text(let text), _): .text(text)

            case (.null, .resp2), (.nullArray, .resp2): .boolean(false)
            case (.boolean(let isTrue), .resp2): .number(isTrue ? 1 : 0)
            case (.double(let number), .resp2): .text(number.replyText)
            case (.map(let elements), .resp2), (.set(let elements), .resp2), (.pairs(let elements), .resp2):
                .array(values(elements))

            case (.decimal(let text), .resp2): .text(text)
            case (.decimal(let text), .resp3): .table("double", .number(Double(text) ?? 0))
            case (.null, .resp3), (.nullArray, .resp3): .null
            case (.boolean(let isTrue), .resp3): .boolean(isTrue)
            case (.double(let number), .resp3): .table("double", .number(number))
            case (.map(let elements), .resp3), (.keyed(let elements), .resp3):
                .table("map", .table([], pairs(elements)))
            case (.set(let elements), .resp3):
                .table("set", .table([], values(elements).map { Field(key: $0, value: .boolean(true)) }))
            case (.pairs(let elements), .resp3), (.keyed(let elements), .resp2):
                .array(pairs(elements).map { .array([$0.key, $0.value]) })
            }
    }

    /// The value as an argument of a command, or `nil` if it is neither a string nor a number.
    var argument: ByteBuffer? {
        switch self {
        case .string(let bytes): bytes
        case .number(let number): ByteBuffer(string: number.replyText)
        default: nil
        }
    }

    /// The text of the reply of a script that has raised this value.
    var errorText: String {
        switch self {
        case .table: self["err"].text ?? "ERR unknown error"
        case .string: "ERR \(text ?? "")"
        case .boolean(let isTrue): "ERR \(isTrue)"
        case .null: "ERR nil"
        case .number, .other: "ERR unknown error"
        }
    }
}

extension Reply {
    /// Creates the reply of a script that has returned a value.
    init(_ value: LuaValue, version: ProtocolVersion) {
        self =
            switch value {
            case .null, .other: .null
            case .boolean(let isTrue): version == .resp3 ? .boolean(isTrue) : isTrue ? .integer(1) : .null
            case .number: .integer(value.integer ?? 0)
            case .string(let bytes): .bulk(bytes)
            case .table(let elements, _):
                Reply(namedIn: value, version: version) ?? .array(elements.map { Reply($0, version: version) })
            }
    }

    /// Creates the reply for a table such as `{ok = 'fine'}`.
    private init?(namedIn table: LuaValue, version: ProtocolVersion) {
        if let text = table["err"].text {
            self = .error(text.trimmingLineBreaks)
        } else if let text = table["ok"].text {
            self = .status(text.onOneLine)
        } else if case .number(let number) = table["double"] {
            self = .double(number)
        } else if let digits = table["big_number"].text {
            self = .string(digits.onOneLine)
        } else if case .string = table["verbatim_string"]["format"], let text = table["verbatim_string"]["string"].text
        {
            self = .text(text)
        } else if let entries = table["map"].entries {
            self = .map(entries.flatMap { [Reply($0.key, version: version), Reply($0.value, version: version)] })
        } else if let entries = table["set"].entries {
            self = .set(entries.map { Reply($0.key, version: version) })
        } else {
            return nil
        }
    }
}

extension String {
    /// The text without the line breaks at its end.
    var trimmingLineBreaks: String {
        let end = utf8.lastIndex { !$0.isLineBreak }.map(utf8.index(after:)) ?? startIndex
        return String(decoding: utf8[..<end], as: UTF8.self)
    }

    fileprivate var onOneLine: String {
        String(decoding: utf8.map { $0.isLineBreak ? UInt8(ascii: " ") : $0 }, as: UTF8.self)
    }
}

extension UInt8 {
    fileprivate var isLineBreak: Bool { self == .carriageReturn || self == .lineFeed }
}
