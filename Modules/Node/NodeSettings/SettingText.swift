/// The text forms of numbers and sizes. Each number has only one, so that the parser never guesses.
enum SettingText {
    /// Parses a whole number in plain decimal digits. Signs, `_` and leading zeros are invalid: other YAML parsers take
    /// a leading zero for octal.
    static func integer<Number: FixedWidthInteger>(_ text: String, in limits: ClosedRange<Number>) -> Number? {
        guard let value = Number(text), String(value) == text, limits.contains(value) else { return nil }
        return value
    }

    /// Returns whether a text has no control, format or unassigned characters, so that it can be written to a file and
    /// read again.
    static func isPrintable(_ text: String) -> Bool {
        text.unicodeScalars.allSatisfy { scalar in
            switch scalar.properties.generalCategory {
            case .control, .format, .lineSeparator, .paragraphSeparator, .surrogate, .unassigned: false
            default: true
            }
        }
    }

    // MARK: - Sizes

    private static let sizeUnits: [(suffix: String, factor: Int)] = [
        ("GiB", 1 << 30), ("MiB", 1 << 20), ("KiB", 1 << 10), ("", 1),
    ]

    /// Parses a number of bytes, with or without the unit KiB, MiB or GiB.
    static func byteCount(_ text: String) -> Int? {
        let digits = text.prefix { $0.isASCII && $0.isNumber }
        let suffix = text[digits.endIndex...]
        guard let unit = sizeUnits.first(where: { $0.suffix == suffix }),
            let number = integer(String(digits), in: 0...Int.max)
        else { return nil }
        let (product, overflows) = number.multipliedReportingOverflow(by: unit.factor)
        return overflows ? nil : product
    }

    /// Returns the text of a size, in the largest unit that gives a whole number.
    static func describe(byteCount: Int) -> String {
        let unit = sizeUnits.first { byteCount >= $0.factor && byteCount.isMultiple(of: $0.factor) }
        return unit.map { "\(byteCount / $0.factor)\($0.suffix)" } ?? "0"
    }
}
