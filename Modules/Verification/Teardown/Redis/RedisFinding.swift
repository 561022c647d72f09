import Histories

/// A rule that the calls of one database break.
struct RedisFinding {
    let invariant: Invariant
    let what: String
    /// The job or the transfer that it is about.
    let number: Int?

    init(_ invariant: Invariant, _ what: String, number: Int? = nil) {
        self.invariant = invariant
        self.what = what
        self.number = number
    }
}

/// The numbers of jobs or transfers, by what their clients were told.
struct SentNumbers {
    /// Those that were done, in the order of their replies.
    let acknowledged: [Int]
    /// Those that may have been applied.
    let possible: Set<Int>

    init(_ calls: [RedisCall]) {
        acknowledged = calls.filter { $0.outcome == .done }.map(\.number)
        possible = Set(calls.filter { $0.outcome != .notApplied }.map(\.number))
    }
}

extension [Int] {
    /// The first number that occurs again.
    var firstDuplicate: Int? {
        var seen: Set<Int> = []
        return first { !seen.insert($0).inserted }
    }
}
