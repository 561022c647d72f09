/// An IPv4 address.
struct IPv4Address: Hashable, Sendable {
    /// The four bytes as a number, the first one as the most significant.
    var number: UInt32

    /// Creates an address from its number.
    init(number: UInt32) {
        self.number = number
    }

    /// Creates an address from its four bytes.
    init(_ first: UInt8, _ second: UInt8, _ third: UInt8, _ fourth: UInt8) {
        number = UInt32(first) << 24 | UInt32(second) << 16 | UInt32(third) << 8 | UInt32(fourth)
    }
}

extension IPv4Address: LosslessStringConvertible {
    /// Creates an address from four decimal numbers with dots. Returns `nil` if the text is anything else.
    init?(_ text: String) {
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        let bytes = parts.compactMap { part in part.allSatisfy(\.isNumber) ? UInt8(part) : nil }
        guard parts.count == 4, bytes.count == 4 else { return nil }
        self.init(bytes[0], bytes[1], bytes[2], bytes[3])
    }

    var description: String {
        [24, 16, 8, 0].map { String(number >> $0 & 0xff) }.joined(separator: ".")
    }
}
