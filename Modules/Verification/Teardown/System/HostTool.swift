import Subprocess

/// Programs of the system that change a host, such as `cp` and `prlimit`.
enum HostTool {
    /// Compiles a library for a host's node to preload, and returns its path.
    static func compile(_ source: String, as name: String, for host: String, in folder: String)
        async throws(HostFailure) -> String
    {
        let path = "\(folder)/\(host)-\(name)"
        try FileContents.write(Array(source.utf8), to: "\(path).c")
        let arguments = ["-shared", "-fPIC", "-O2", "-o", "\(path).so", "\(path).c", "-ldl"]
        do {
            if (try? await run("cc", arguments)) == nil { try await run("clang", arguments) }
        } catch {
            throw HostFailure("the library \(name) cannot be built, because that takes a C compiler: \(error)")
        }
        return "\(path).so"
    }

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
