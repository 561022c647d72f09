import StateMachines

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

    /// Parses a size. A leading zero is invalid, as in ``integer(_:in:)``.
    static func byteCount(_ text: String) -> Int? {
        integer(String(text.prefix(while: \.isNumber)), in: 0...Int.max) == nil ? nil : ByteCountText.byteCount(text)
    }
}
