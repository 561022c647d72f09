import FoundationEssentials
import ProcessOutput

/// Numbers with their units, as the commands write them.
package enum Quantity {
    /// Formats an integer with a space between thousands.
    package static func count(_ number: UInt64) -> String {
        NumberText.grouped(number, by: " ")
    }

    /// Formats a size in the largest unit of 1024 in which it is at least one: `512 B`, `1.5 KiB`.
    package static func bytes(_ number: UInt64) -> String {
        guard number >= 1024 else { return "\(number) B" }
        let units = ["KiB", "MiB", "GiB", "TiB", "PiB", "EiB"]
        var value = Double(number) / 1024
        var unit = 0
        // A value that would be rounded up to 1024 gets the next unit.
        while value >= 1023.95, unit < units.count - 1 {
            value /= 1024
            unit += 1
        }
        return "\(decimal(value, digits: 1)) \(units[unit])"
    }

    /// Formats a part of a whole in percent, rounded down: only the whole is 100 %.
    package static func percent(_ part: Int, of whole: Int) -> String {
        guard whole > 0 else { return "100 %" }
        return decimal((100 * Double(part) / Double(whole)).rounded(.down), digits: 0) + " %"
    }

    /// Formats a duration in its two largest units, without a zero in the second: `45 s`, `3 m 20 s`, `2 h`.
    package static func seconds(_ seconds: Double) -> String {
        let whole = UInt64(max(0, min(seconds.isFinite ? seconds.rounded(.up) : 0, 1e9)))
        func text(_ large: UInt64, _ largeUnit: String, _ small: UInt64, _ smallUnit: String) -> String {
            "\(large) \(largeUnit)" + (small == 0 ? "" : " \(small) \(smallUnit)")
        }
        return switch whole {
        case 0..<60: "\(whole) s"
        case 60..<3600: text(whole / 60, "m", whole % 60, "s")
        case 3600..<86_400: text(whole / 3600, "h", whole / 60 % 60, "m")
        default: text(whole / 86_400, "d", whole / 3600 % 24, "h")
        }
    }

    /// Formats a rate so that a rare event does not look like none.
    package static func rate(_ rate: Double) -> String {
        rate > 0 && rate < 1 ? decimal(rate, digits: 2) : count(UInt64(min(max(rate, 0), 1e15).rounded()))
    }

    /// Formats a latency: `850 µs`, `1.2 ms`, `3.0 s`.
    package static func microseconds(_ microseconds: Int) -> String {
        switch microseconds {
        case ..<1000: "\(max(microseconds, 0)) µs"
        case ..<999_950: "\(decimal(Double(microseconds) / 1e3, digits: 1)) ms"
        default: "\(decimal(Double(microseconds) / 1e6, digits: 1)) s"
        }
    }

    /// Formats a number that is not negative with `digits` decimal places.
    package static func decimal(_ value: Double, digits: Int) -> String {
        NumberText.fixed(max(0, min(value.isFinite ? value : 0, 1e12)), digits: digits) ?? "0"
    }

    /// Formats wall milliseconds since 1970 in RFC 3339.
    package static func time(_ milliseconds: UInt64) -> String {
        // The limit is the end of the year 9999, the last that the format can express. The formatter truncates to
        // milliseconds, and a binary fraction may be just below one: half a millisecond more prevents that.
        let seconds = Double(min(milliseconds, 253_402_300_799_999)) / 1000 + 0.0005
        return Date(timeIntervalSince1970: seconds).formatted(Date.ISO8601FormatStyle(includingFractionalSeconds: true))
    }

    /// Formats a number of keys: `1 key`, `2 048 keys`.
    package static func keys(_ number: Int) -> String {
        "\(count(UInt64(clamping: number))) \(number == 1 ? "key" : "keys")"
    }

    package static func items(_ number: Int) -> String {
        "\(count(UInt64(clamping: number))) \(number == 1 ? "item" : "items")"
    }
}
