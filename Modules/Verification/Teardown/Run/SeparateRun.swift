import Subprocess

/// A run in a process of its own, so that nothing of it remains, and a crash of it ends no other run.
package struct SeparateRun: Sendable {
    /// How a run has ended.
    package struct Result: Sendable {
        /// Whether it has reached its end, and no rule was broken.
        package let hasPassed: Bool
        /// Which rule was broken and how, or why the run has not reached its end. It can have several lines.
        package let reason: String
        /// The last line of its output, with the numbers of seconds and requests.
        package let summary: String
    }

    private let arguments: [String]
    /// The most text that the run prints, in bytes: its progress grows with its length.
    private let outputLimit: Int

    /// How long a run may take to end its nodes after SIGTERM.
    private static let patience: Duration = .seconds(60)

    /// Creates a run of this program with these arguments. `seconds` is its length.
    package init(_ arguments: [String], seconds: Int) {
        self.arguments = arguments
        outputLimit = 4 << 20 + seconds << 10
    }

    /// Runs it to its end. If the task is cancelled, the run ends early and in order, and this throws
    /// `CancellationError`.
    package func result() async throws -> Result {
        var options = PlatformOptions()
        // Ctrl-C must not reach the run a second time.
        options.processGroupID = 0
        options.teardownSequence = [.gracefulShutDown(allowedDurationToNextStep: Self.patience)]
        let ended = try await Subprocess.run(
            .name("env"), arguments: Arguments([OwnProgram.path] + arguments), platformOptions: options,
            output: .string(limit: outputLimit), error: .string(limit: outputLimit))
        try Task.checkCancellation()
        let lines = ended.standardOutput.split(separator: "\n").map(String.init)
        let errors = ended.standardError.split(separator: "\n")
        let reason =
            lines.isEmpty
            ? "\(ended.terminationStatus): \(errors.last ?? "no output")"
            : lines.prefix { $0 != RunVerdict.storyHeading && !$0.hasPrefix("faults: ") }.joined(separator: "\n")
        return Result(hasPassed: ended.terminationStatus.isSuccess, reason: reason, summary: lines.last ?? "no output")
    }
}
