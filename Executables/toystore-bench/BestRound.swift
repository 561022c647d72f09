/// The fastest of several rounds of the same work. It is the one that counts, because disturbances only add time.
struct BestRound {
    private(set) var secondsPerPass: Double = .infinity
    /// Whether the time limit has left out any pass.
    private(set) var isCutShort: Bool = false

    /// Runs rounds of `passes` each, which share the time limit equally. The first pass runs in any case.
    init(
        of rounds: Int, passes: Int, within limit: Duration?, now: () -> ContinuousClock.Instant = { .now },
        pass: () -> Void
    ) {
        let share: Duration? = limit.map { $0 / rounds }
        var spent: Duration = .zero
        var allPasses = 0
        for _ in 0..<rounds {
            let start = now()
            var done = 0
            while done < passes {
                pass()
                done += 1
                if let share, now() - start >= share { break }
            }
            let time: Duration = now() - start
            secondsPerPass = min(secondsPerPass, time / Duration.seconds(1) / Double(done))
            spent += time
            allPasses += done
            if let limit, spent >= limit { break }
        }
        isCutShort = allPasses < rounds * passes
    }
}
