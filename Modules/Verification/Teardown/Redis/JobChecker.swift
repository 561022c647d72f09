import Histories

/// Checks that a queue has lost, repeated and invented no job.
enum JobChecker {
    /// Judges all calls of a database, including the final reads.
    static func check(_ calls: [RedisCall]) -> RedisFinding? {
        let pushes: SentNumbers = SentNumbers(calls.filter { $0.action == .push })
        let (moved, taken): ([Int], [Int]) = (calls.values(of: .move), calls.values(of: .readTaken))
        let others: [Int] = calls.values(of: .pop) + calls.values(of: .readWaiting)
        let (delivered, found): ([Int], [Int]) = (moved + others, taken + others)
        if let job: Int = (moved + found).first(where: { !pushes.possible.contains($0) }) {
            return RedisFinding(.noJobInvented, "job \(job) appears, but was refused or never pushed", number: job)
        }
        if let job: Int = delivered.firstDuplicate ?? found.firstDuplicate {
            return RedisFinding(.noJobTwice, "job \(job) appears twice", number: job)
        }
        if let job: Int = Set(moved).subtracting(taken).min() {
            return RedisFinding(.noJobLost, "job \(job) was moved, but is not among the taken jobs", number: job)
        }
        return excuse(Set(pushes.acknowledged).subtracting(found), "are missing", by: .pop, in: calls)
            ?? excuse(Set(taken).subtracting(moved), "were taken, but not delivered", by: .move, in: calls)
    }

    /// Checks that calls with an unknown outcome explain these jobs. Each such call may have taken one.
    private static func excuse(
        _ jobs: Set<Int>, _ fate: String, by action: RedisCall.Action, in calls: [RedisCall]
    ) -> RedisFinding? {
        let unknown: Int = calls.count { $0.action == action && $0.outcome == .unknown }
        guard jobs.count > unknown else { return nil }
        return RedisFinding(
            .noJobLost,
            "\(jobs.count) jobs \(fate), and only \(unknown) \(action)s have an unknown outcome: "
                + "\(jobs.sorted().prefix(20))", number: jobs.min())
    }
}
