import Subprocess

/// Programs of the system that change a host, such as `cp` and `prlimit`.
enum HostTool {
    /// Runs a program, which is looked up in `PATH`. Throws, with the last line that it has written to standard error,
    /// if it cannot be run or fails.
    static func run(_ name: String, _ arguments: [String]) async throws(HostFailure) {
        do {
            // A copy that was begun is finished, even if the run is cancelled.
            let result = try await Task {
                try await Subprocess.run(
                    .name(name), arguments: Arguments(arguments), output: .discarded, error: .string(limit: 1 << 16))
            }.value
            guard !result.terminationStatus.isSuccess else { return }
            let reason = result.standardError.split(separator: "\n").last.map(String.init)
            throw HostFailure("\(name) has failed: \(reason ?? "\(result.terminationStatus)")")
        } catch let failure as HostFailure {
            throw failure
        } catch {
            throw HostFailure("\(name) cannot be run: \(error)")
        }
    }
}
