import CommandSupport

/// Estimates when work ends, from how fast the amount that is left has shrunk.
struct Countdown {
    /// The largest amount that was seen, and when it was first seen.
    private var peak: (left: Int, at: ContinuousClock.Instant)?

    /// Notes the amount that is left at a time. Returns the progress, such as `40 % done, 12 s left`, or `nil` if there
    /// has not been any.
    mutating func progress(left: Int, at now: ContinuousClock.Instant) -> String? {
        let left = max(left, 0)
        guard let peak, left <= peak.left else {
            peak = (left, now)
            return nil
        }
        let done = peak.left - left
        guard done > 0 else { return nil }
        let seconds = peak.at.duration(to: now) / .seconds(1) * Double(left) / Double(done)
        return "\(Quantity.percent(done, of: peak.left)) done, \(Quantity.seconds(seconds)) left"
    }
}
