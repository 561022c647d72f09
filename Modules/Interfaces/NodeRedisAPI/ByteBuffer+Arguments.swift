import NIOCore

extension ByteBuffer {
    /// The number of bytes of an argument that an error quotes.
    static var excerptBytes: Int { 128 }

    /// The beginning of an argument, for an error.
    var excerpt: String { String(decoding: readableBytesView.prefix(Self.excerptBytes), as: UTF8.self) }

    /// The argument in lower case, as the name of a command or an option; empty if it is too long to be one.
    var keyword: String {
        guard readableBytes <= 32 else { return "" }
        return withUnsafeReadableBytes { bytes in
            String(unsafeUninitializedCapacity: bytes.count) { text in
                for (index, byte) in bytes.enumerated() {
                    text[index] = byte >= UInt8(ascii: "A") && byte <= UInt8(ascii: "Z") ? byte | 0x20 : byte
                }
                return bytes.count
            }
        }
    }

    /// The argument as a number, or `nil` if it is not one.
    var decimal: Int? { withUnsafeReadableBytes { Int(decimal: $0) } }
}

extension Int {
    /// Parses a number as strictly as Redis does: without a plus sign, blanks or leading zeros.
    init?(decimal bytes: UnsafeRawBufferPointer) {
        let isNegative = bytes.first == UInt8(ascii: "-")
        let digits = bytes.dropFirst(isNegative ? 1 : 0)
        guard let first = digits.first, first != UInt8(ascii: "0") || bytes.count == 1 else { return nil }
        self = 0
        for byte in digits {
            let digit = Int(byte &- UInt8(ascii: "0"))
            let shifted = multipliedReportingOverflow(by: 10)
            let sum = shifted.partialValue.addingReportingOverflow(isNegative ? -digit : digit)
            guard digit <= 9, !shifted.overflow, !sum.overflow else { return nil }
            self = sum.partialValue
        }
    }
}
