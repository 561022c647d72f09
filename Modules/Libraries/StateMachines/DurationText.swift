/// The text form of a duration in settings, options and queries: a whole number with the unit ms, s, m, h or d.
package enum DurationText {
    private static let units: [(suffix: String, milliseconds: Int)] = [
        ("d", 86_400_000), ("h", 3_600_000), ("m", 60_000), ("s", 1_000), ("ms", 1),
    ]

    /// Parses a duration. Returns `nil` if the text has another form, or its milliseconds do not fit into an `Int`.
    ///
    /// A number without a unit is in `standardUnit`. Without that it is invalid, because readers would disagree.
    package static func duration(_ text: String, standardUnit: String? = nil) -> Duration? {
        let digits = text.prefix(while: isDigit)
        let suffix = digits.endIndex == text.endIndex ? standardUnit : String(text[digits.endIndex...])
        guard let number = Int(digits), let unit = units.first(where: { $0.suffix == suffix }) else { return nil }
        let (milliseconds, overflows) = number.multipliedReportingOverflow(by: unit.milliseconds)
        return overflows ? nil : .milliseconds(milliseconds)
    }

    /// Returns what to tell a user who has given a number without a unit; `nil` for any other text.
    package static func missingUnit(in text: String) -> String? {
        guard !text.isEmpty, text.allSatisfy(isDigit) else { return nil }
        return "“\(text)” has no unit: give \(text)s for seconds, or \(text)ms for milliseconds."
    }

    /// Returns the text of a duration's whole milliseconds, in the largest unit that gives a whole number.
    package static func describe(_ duration: Duration) -> String {
        let milliseconds = Int(duration.nanoseconds / 1_000_000)
        let unit = units.first { milliseconds >= $0.milliseconds && milliseconds.isMultiple(of: $0.milliseconds) }
        return unit.map { "\(milliseconds / $0.milliseconds)\($0.suffix)" } ?? "0s"
    }

    private static func isDigit(_ character: Character) -> Bool { character.isASCII && character.isNumber }
}
