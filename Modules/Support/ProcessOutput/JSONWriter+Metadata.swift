import JSONText
import Logging

extension JSONWriter {
    mutating func write(_ name: String, _ value: Logger.MetadataValue) {
        write(string: name.utf8)
        endName()
        write(value)
    }

    private mutating func write(_ value: Logger.MetadataValue) {
        switch value {
        case .string(let text): write(string: text.utf8)
        case .stringConvertible(let value): write(value)
        case .array(let values):
            begin("[")
            for value in values {
                write(value)
            }
            end("]")
        case .dictionary(let values):
            begin("{")
            for (key, value) in values.sorted(by: { $0.key < $1.key }) {
                write(key, value)
            }
            end("}")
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
        if isBare { write(json: value.description) } else { write(string: value.description.utf8) }
    }
}
