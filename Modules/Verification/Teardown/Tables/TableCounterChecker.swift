import Histories

/// Checks that increments count once, however often they were sent.
enum TableCounterChecker {
    /// Judges all calls of a table, including the final read.
    static func check(_ calls: [RedisCall]) -> RedisFinding? {
        let sums: [Int] = calls.values(of: .increment)
        let final: Int = calls.values(of: .readCounter).last ?? 0
        if let sum: Int = sums.firstDuplicate {
            return RedisFinding(.incrementsApplyOnce, "two increments have returned \(sum)", number: sum)
        }
        if let sum: Int = sums.first(where: { $0 < 1 || $0 > final }) {
            return RedisFinding(
                .incrementsApplyOnce, "an increment has returned \(sum), but the counter ends at \(final)", number: sum)
        }
        let unknown: Int = calls.count { $0.action == .increment && $0.outcome == .unknown }
        guard final > sums.count + unknown else { return nil }
        return RedisFinding(
            .incrementsApplyOnce,
            "the counter ends at \(final) after \(sums.count) acknowledged increments and \(unknown) unknown ones")
    }
}
