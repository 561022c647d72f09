/// Lifeguard's local health multiplier: a member that misses expected replies is probably slow itself, and waits longer
/// before it suspects others (section IV-A).
struct LocalHealth {
    /// The worst score.
    static let limit = 8

    /// 0 is healthy; the probe interval and timeout are multiplied by score + 1.
    private(set) var score = 0
    let isEnabled: Bool

    init(isEnabled: Bool) {
        self.isEnabled = isEnabled
    }

    /// Adds to the score, within its bounds, and returns whether it changed.
    mutating func add(_ delta: Int) -> Bool {
        guard isEnabled else { return false }
        let changed = min(Self.limit, max(0, score + delta))
        defer { score = changed }
        return changed != score
    }

    func scaled(_ nanoseconds: Int64) -> Int64 {
        nanoseconds.multipliedReportingOverflow(by: Int64(score + 1)).partialValue
    }
}
