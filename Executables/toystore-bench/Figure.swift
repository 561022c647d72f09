import ProcessOutput

/// Numbers as the reports write them.
enum Figure {
    /// Formats a number with `digits` decimal places.
    static func fixed(_ value: Double, digits: Int) -> String {
        NumberText.fixed(value, digits: digits, groupedBy: ",") ?? "–"
    }

    /// Formats a latency in microseconds with a suitable unit and three digits: `870 µs`, `1.25 ms`, `3.10 s`.
    static func latency(_ microseconds: Double) -> String {
        let (value, unit) =
            switch microseconds {
            case ..<999.5: (microseconds, "µs")
            case ..<999_500: (microseconds / 1000, "ms")
            default: (microseconds / 1_000_000, "s")
            }
        return fixed(value, digits: value < 9.995 ? 2 : value < 99.95 ? 1 : 0) + " " + unit
    }
}
