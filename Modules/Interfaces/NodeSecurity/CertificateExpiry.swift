/// Why clients refuse a certificate, or soon will. Its description is a predicate.
package struct CertificateExpiry: CustomStringConvertible {
    private static let day: Int64 = 86_400

    package let description: String

    /// Returns `nil` for a certificate that is valid for another week. One that lasts less than six weeks is renewed
    /// often, so a sixth of its life is enough. The times are in seconds since 1970.
    package init?(start: Int64, end: Int64, now: Int64) {
        guard (start...max(start, end)).contains(now) else {
            description = "has expired or is not valid yet, so clients refuse it"
            return
        }
        guard end - now < min(7 * Self.day, (end - start) / 6) else { return nil }
        let days: Int64 = (end - now) / Self.day + 1
        description = "expires within \(days == 1 ? "a day" : "\(days) days")"
    }
}
