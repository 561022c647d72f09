/// The text form of a size in settings and options: a whole number of bytes, or one with the unit KiB, MiB or GiB.
package enum ByteCountText {
    private static let units: [(suffix: String, factor: Int)] = [
        ("GiB", 1 << 30), ("MiB", 1 << 20), ("KiB", 1 << 10), ("", 1),
    ]

    /// Parses a size. Returns `nil` if the text has another form, or its bytes do not fit into an `Int`.
    package static func byteCount(_ text: String) -> Int? {
        let digits = text.prefix { $0.isASCII && $0.isNumber }
        let suffix = text[digits.endIndex...]
        guard let number = Int(digits), let unit = units.first(where: { $0.suffix == suffix }) else { return nil }
        let (product, overflows) = number.multipliedReportingOverflow(by: unit.factor)
        return overflows ? nil : product
    }

    /// Returns the text of a size, in the largest unit that gives a whole number.
    package static func describe(_ byteCount: Int) -> String {
        let unit = units.first { byteCount >= $0.factor && byteCount.isMultiple(of: $0.factor) }
        return unit.map { "\(byteCount / $0.factor)\($0.suffix)" } ?? "0"
    }
}
