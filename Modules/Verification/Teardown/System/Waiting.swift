/// Waits that end early only if their condition holds.
enum Waiting {
    /// Sleeps, even if the task is cancelled: what must be ended or restored needs its time.
    static func sleep(for duration: Duration) async {
        // Only cancellation ends a sleep, and nobody cancels this task.
        await Task { try? await Task.sleep(for: duration) }.value
    }

    /// Looks every ten milliseconds until a condition holds or the time is over. Returns whether it holds.
    ///
    /// Only the sleeps in between count, so that nothing is late merely because this process could not run.
    static func wait(atMost limit: Duration, until condition: @Sendable () async -> Bool) async -> Bool {
        let step = Duration.milliseconds(10)
        var time = Duration.zero
        while !(await condition()) {
            guard time < limit else { return false }
            await sleep(for: step)
            time += step
        }
        return true
    }
}
