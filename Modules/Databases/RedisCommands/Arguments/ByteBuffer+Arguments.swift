import Consensus
import StateMachines

extension ByteBuffer {
    /// The number of bytes of an argument that an error quotes.
    package static var excerptBytes: Int { 128 }

    /// The beginning of an argument, for an error.
    package var excerpt: String { String(decoding: readableBytesView.prefix(Self.excerptBytes), as: UTF8.self) }

    /// The argument in lower case, as the name of a command or an option; empty if it is too long to be one.
    package var keyword: String {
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
    package var decimal: Int? { withUnsafeReadableBytes { Int(decimal: $0) } }

    /// Returns the argument as a number, or throws Redis's error.
    package func integer() throws(CommandError) -> Int {
        guard let decimal else { throw .notAnInteger }
        return decimal
    }

    /// Returns the argument as a number that is not negative, or throws an error with a message.
    func count(orFail message: String = "value is out of range, must be positive") throws(CommandError) -> Int {
        guard let decimal, decimal >= 0 else { throw CommandError(message) }
        return decimal
    }

    /// Parses the cursor of a scan like Redis, for which an empty one is 0 and a negative one wraps around.
    package func cursor() throws(CommandError) -> UInt64 {
        let text = readableBytes == 0 ? "0" : keyword
        let isNegative = text.hasPrefix("-") && text.utf8.dropFirst().first != UInt8(ascii: "+")
        guard let number = UInt64(text.dropFirst(isNegative ? 1 : 0)) else { throw CommandError("invalid cursor") }
        return isNegative ? 0 &- number : number
    }

    /// Removes a mark from the beginning, and returns whether it was there.
    mutating func skip(_ mark: Unicode.Scalar) -> Bool {
        guard getInteger(at: readerIndex) == UInt8(ascii: mark) else { return false }
        moveReaderIndex(forwardBy: 1)
        return true
    }

    /// Returns the argument as a number above 0, or throws an error with a message.
    func positive(orFail message: String) throws(CommandError) -> Int {
        guard let decimal, decimal > 0 else { throw CommandError(message) }
        return decimal
    }

    /// Returns the argument as a number, or throws an error with a message.
    func integer(orFail message: String) throws(CommandError) -> Int {
        guard let decimal else { throw CommandError(message) }
        return decimal
    }

    /// Returns the argument as a real number, or throws an error with a message.
    func real(orFail message: String = "value is not a valid float") throws(CommandError) -> Double {
        guard let number = try? NumberText.real(in: self, as: Double.self) else { throw CommandError(message) }
        return number
    }
}

extension Int {
    /// Parses a number as strictly as Redis does: without a plus sign, blanks or leading zeros.
    package init?(decimal bytes: UnsafeRawBufferPointer) {
        let isNegative = bytes.first == UInt8(ascii: "-")
        let start: Int = isNegative ? 1 : 0
        guard start < bytes.count, bytes[start] != UInt8(ascii: "0") || bytes.count == 1 else { return nil }
        self = 0
        for index in start..<bytes.count {
            let digit = Int(bytes[index] &- UInt8(ascii: "0"))
            let shifted = multipliedReportingOverflow(by: 10)
            let sum = shifted.partialValue.addingReportingOverflow(isNegative ? -digit : digit)
            guard digit <= 9, !shifted.overflow, !sum.overflow else { return nil }
            self = sum.partialValue
        }
    }
}
