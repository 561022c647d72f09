import ProcessOutput

/// Numbers with their units, as the report writes them.
enum Quantity {
    /// Returns a number with at most this many decimals, without trailing zeros.
    static func decimal(_ value: Double, places: Int = 1) -> String {
        guard var text = NumberText.fixed(value, digits: places) else {
            return value > 0 ? "∞" : value < 0 ? "-∞" : "?"
        }
        while text.contains("."), text.last == "0" || text.last == "." { text.removeLast() }
        return text
    }

    /// Returns a point in time or a length in seconds, as the stories write it.
    static func seconds(_ nanoseconds: Int64) -> String {
        "\(decimal(Double(nanoseconds) / 1e9, places: nanoseconds.magnitude < 10_000_000_000 ? 2 : 1)) s"
    }

    /// Returns a latency with three significant digits.
    static func latency(_ nanoseconds: Int64) -> String {
        let units: [(Double, String)] = [(1e9, "s"), (1e6, "ms"), (1e3, "µs")]
        let (size, unit) = units.first { Double(nanoseconds) >= $0.0 } ?? (1, "ns")
        return "\(significant(Double(nanoseconds) / size)) \(unit)"
    }

    /// Returns an amount of memory with three significant digits.
    static func bytes(_ count: Double) -> String {
        let units: [(Double, String)] = [(0x1p40, "TiB"), (0x1p30, "GiB"), (0x1p20, "MiB"), (0x1p10, "KiB")]
        let (size, unit) = units.first { count >= $0.0 } ?? (1, "B")
        return "\(significant(count / size)) \(unit)"
    }

    /// Returns a share in per cent. It is 0 % or 100 % only if nothing or everything is meant.
    static func share(_ part: Int, of whole: Int) -> String {
        guard whole > 0 else { return "–" }
        let percent = 100 * Double(part) / Double(whole)
        let isRounded = part > 0 && part < whole && (percent < 0.05 || percent >= 99.95)
        return isRounded ? (percent < 50 ? "<0.1 %" : ">99.9 %") : "\(decimal(percent)) %"
    }

    private static func significant(_ value: Double) -> String {
        decimal(value, places: value < 10 ? 2 : value < 100 ? 1 : 0)
    }
}
