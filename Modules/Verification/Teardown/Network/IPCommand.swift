import Subprocess

/// The program `ip` of iproute2.
enum IPCommand {
    /// Runs commands such as "link set dev lo up", in a network namespace if there is one. `device` is named in the
    /// error if one of them fails; the later ones are then not run.
    static func run(_ commands: [String], for device: String, in namespace: String? = nil) async throws {
        let enter = namespace.map { ["nsenter", "--net=\($0)", "--"] } ?? []
        let line = enter + ["ip", "-batch", "-"]
        // Commands that were begun are finished, even if the run is cancelled.
        let result = try await Task {
            try await Subprocess.run(
                .name(line[0]), arguments: Arguments(Array(line.dropFirst())),
                input: .string(commands.joined(separator: "\n") + "\n"), output: .discarded,
                error: .string(limit: 1 << 16))
        }.value
        guard result.terminationStatus.isSuccess else {
            let reason =
                result.standardError.split(separator: "\n").first ?? "it ended with \(result.terminationStatus)"
            throw NetworkFailure(
                "the network of \(device) cannot be configured: ip (\(commands.joined(separator: "; "))): \(reason)")
        }
    }
}
