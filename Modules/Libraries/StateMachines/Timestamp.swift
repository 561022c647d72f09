/// A wall time in the formats of HTTP and JSON.
///
/// Computes the civil calendar from a number of days as in Howard Hinnant's "chrono-compatible low-level date
/// algorithms", which avoids a formatter for each response.
package struct Timestamp {
    private let year: UInt64
    private let month: UInt64
    private let day: UInt64
    private let secondOfDay: UInt64
    private let millisecond: UInt64
    /// The day of the week, from 0 for Thursday, on which 1970 began.
    private let weekday: UInt64

    /// The end of the year 9999, the last one that these formats can express.
    private static let limit: UInt64 = 253_402_300_799_999

    /// Converts milliseconds since 1970 to the calendar, without leap seconds. A time beyond the limit becomes that.
    package init(milliseconds: UInt64) {
        let milliseconds: UInt64 = min(milliseconds, Self.limit)
        millisecond = milliseconds % 1000
        let seconds = milliseconds / 1000
        secondOfDay = seconds % 86_400
        weekday = seconds / 86_400 % 7
        // Days since March 1 of the year 0, so that a leap day is the last day of its year.
        let days = seconds / 86_400 + 719_468
        let era = days / 146_097
        let dayOfEra = days % 146_097
        let yearOfEra = (dayOfEra - dayOfEra / 1_460 + dayOfEra / 36_524 - dayOfEra / 146_096) / 365
        let dayOfYear = dayOfEra - (365 * yearOfEra + yearOfEra / 4 - yearOfEra / 100)
        let monthFromMarch = (5 * dayOfYear + 2) / 153
        day = dayOfYear - (153 * monthFromMarch + 2) / 5 + 1
        month = monthFromMarch < 10 ? monthFromMarch + 3 : monthFromMarch - 9
        year = era * 400 + yearOfEra + (month <= 2 ? 1 : 0)
    }

    /// The time in RFC 3339, in UTC: `2025-11-22T18:37:00.123Z`.
    package var rfc3339: String {
        String(unsafeUninitializedCapacity: 24) { text in
            var end: Int = 0
            func append(_ number: UInt64, digits: Int, before mark: Unicode.Scalar) {
                var rest: UInt64 = number
                for place in (end..<end + digits).reversed() {
                    text[place] = UInt8(ascii: "0") + UInt8(rest % 10)
                    rest /= 10
                }
                text[end + digits] = UInt8(ascii: mark)
                end += digits + 1
            }
            append(year, digits: 4, before: "-")
            append(month, digits: 2, before: "-")
            append(day, digits: 2, before: "T")
            append(secondOfDay / 3600, digits: 2, before: ":")
            append(secondOfDay / 60 % 60, digits: 2, before: ":")
            append(secondOfDay % 60, digits: 2, before: ".")
            append(millisecond, digits: 3, before: "Z")
            return end
        }
    }

    /// Returns the milliseconds since 1970 of a time as ``rfc3339`` writes it, in which the milliseconds are optional.
    /// Returns `nil` for any other text.
    package static func milliseconds(rfc3339 text: String) -> UInt64? {
        guard text.utf8.count <= 32, text.last == "Z" else { return nil }
        let full: String = text.contains(".") ? text : String(text.dropLast()) + ".000Z"
        let numbers: [UInt32] = full.split { !$0.isNumber }.compactMap { UInt32($0) }
        let parts: [Int128] = numbers.map { Int128($0) }
        guard parts.count == 7 else { return nil }
        let year: Int128 = parts[0] - (parts[1] <= 2 ? 1 : 0)
        let monthFromMarch: Int128 = (parts[1] + 9) % 12
        let dayOfYear: Int128 = (153 * monthFromMarch + 2) / 5 + parts[2] - 1
        let leapDays: Int128 = year / 4 - year / 100 + year / 400
        let days: Int128 = year * 365 + leapDays + dayOfYear - 719_468
        let minutes: Int128 = (days * 24 + parts[3]) * 60 + parts[4]
        let total: Int128 = (minutes * 60 + parts[5]) * 1000 + parts[6]
        // The way back rejects what no calendar has, and every other spelling.
        return UInt64(exactly: total).flatMap { Timestamp(milliseconds: $0).rfc3339 == full ? $0 : nil }
    }

    /// The time in an HTTP field, in GMT: `Sat, 22 Nov 2025 18:37:00 GMT` (RFC 9110, section 5.6.7).
    package var httpDate: String {
        let (hour, minute, second) = (secondOfDay / 3600, secondOfDay / 60 % 60, secondOfDay % 60)
        return "\(Self.weekdays[Int(weekday)]), \(padded(day, 2)) \(Self.months[Int(month) - 1]) \(padded(year, 4)) "
            + "\(padded(hour, 2)):\(padded(minute, 2)):\(padded(second, 2)) GMT"
    }

    private static let weekdays = ["Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed"]
    private static let months = [
        "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec",
    ]

    private func padded(_ number: UInt64, _ width: Int) -> String {
        let digits = String(number)
        return String(repeating: "0", count: max(0, width - digits.utf8.count)) + digits
    }
}
