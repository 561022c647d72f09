import Logging

/// Writes a JSON value on one line, without building a tree of values first, because log lines must be cheap.
struct JSONWriter {
    private(set) var bytes: [UInt8] = []
    private var needsComma = false

    mutating func beginObject() { begin("{") }
    mutating func endObject() { end("}") }

    mutating func write(name: String) {
        write(name)
        bytes.append(UInt8(ascii: ":"))
        needsComma = false
    }

    mutating func write(_ name: String, _ value: String) {
        write(name: name)
        write(value)
    }

    mutating func write(_ text: String) {
        separate()
        bytes.append(UInt8(ascii: "\""))
        for byte in text.utf8 {
            switch byte {
            case UInt8(ascii: "\""), UInt8(ascii: "\\"): bytes += [UInt8(ascii: "\\"), byte]
            case UInt8(ascii: "\n"): bytes += "\\n".utf8
            case UInt8(ascii: "\t"): bytes += "\\t".utf8
            case 0..<0x20, 0x7f: bytes += "\\u00\(byte < 16 ? "0" : "")\(String(byte, radix: 16))".utf8
            default: bytes.append(byte)
            }
        }
        bytes.append(UInt8(ascii: "\""))
    }

    mutating func write(_ value: Logger.MetadataValue) {
        switch value {
        case .string(let text): write(text)
        case .stringConvertible(let value): write(value)
        case .array(let values):
            begin("[")
            for value in values {
                write(value)
            }
            end("]")
        case .dictionary(let values):
            beginObject()
            for (key, value) in values.sorted(by: { $0.key < $1.key }) {
                write(name: key)
                write(value)
            }
            endObject()
        }
    }

    /// Writes a number or a boolean as such, and anything else as a string. Integers beyond 2^53 are strings too,
    /// because most readers would round them.
    private mutating func write(_ value: any CustomStringConvertible) {
        let isBare =
            switch value {
            case is Bool: true
            case let number as any BinaryInteger: (-(1 << 53)...(1 << 53)).contains(Int(clamping: number))
            case let number as any BinaryFloatingPoint: Double(number).isFinite
            default: false
            }
        guard isBare else { return write(value.description) }
        separate()
        bytes += value.description.utf8
    }

    private mutating func begin(_ bracket: Unicode.Scalar) {
        separate()
        bytes.append(UInt8(ascii: bracket))
        needsComma = false
    }

    private mutating func end(_ bracket: Unicode.Scalar) {
        bytes.append(UInt8(ascii: bracket))
        needsComma = true
    }

    private mutating func separate() {
        if needsComma {
            bytes.append(UInt8(ascii: ","))
        }
        needsComma = true
    }
}
