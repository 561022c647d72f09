import ClusterLoadGenerator
import ProcessOutput

/// The progress of the load, on standard error. A terminal has one line, updated once a second; a file or a pipe gets
/// a new one every five seconds.
struct ProgressLine {
    private let run: LoadRun

    init(_ run: LoadRun) {
        self.run = run
    }

    /// Shows the line during `work`.
    func during(_ what: String, _ work: @Sendable @escaping () async -> LoadResult) async -> LoadResult {
        let ticker = Task { await tick(what) }
        let result = await work()
        ticker.cancel()
        await ticker.value
        return result
    }

    private func tick(_ what: String) async {
        let output = OutputDescriptor.standardError
        var ticks = 0
        let start = ContinuousClock.now
        var last = LoadProgress()
        if !output.isTerminal { output.write(what + "\n") }
        // Updates the line until the work is done and this task is cancelled.
        while (try? await Task.sleep(for: .seconds(1))) != nil {
            let progress = await run.progress()
            let seconds = Int((start.duration(to: .now) / .seconds(1)).rounded())
            let line = Self.line(what, seconds: seconds, progress, since: last)
            if output.isTerminal {
                output.write("\r\u{1b}[K" + line)
            } else if ticks % 5 == 4 {
                output.write(line + "\n")
            }
            last = progress
            ticks += 1
        }
        if output.isTerminal { output.write("\r\u{1b}[K") }
    }

    /// Returns the line for the last second.
    static func line(_ what: String, seconds: Int, _ progress: LoadProgress, since last: LoadProgress) -> String {
        let rate = NumberText.grouped(max(0, progress.answered - last.answered))
        let p99 = progress.latencies.summary.map { ", p99 \(Figure.latency($0.p99))" } ?? ""
        let failures = progress.failures > 0 ? ", \(NumberText.grouped(progress.failures)) failed" : ""
        return "\(what), \(seconds) s: \(rate) requests/s\(p99), \(progress.inFlight) in flight\(failures)"
    }
}
