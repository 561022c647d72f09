import ArgumentParser
import ClusterLoadGenerator
import ProcessOutput

/// The files that `--histogram` writes latencies to: one for each kind of operation.
struct HistogramFile {
    /// The measurement succeeded, but its histogram could not be written.
    struct Failure: Error, CustomStringConvertible {
        let description: String
    }

    let path: String

    /// Returns the file of each kind. If there are two, they are `name.put.ext` and `name.get.ext`, for example.
    func files(of mix: OperationMix) -> [(operation: LoadOperation, file: OutputFile)] {
        func file(_ name: String) -> OutputFile {
            guard mix.operations.count > 1 else { return OutputFile(path: path) }
            let nameStart = path.lastIndex(of: "/").map(path.index(after:)) ?? path.startIndex
            guard let dot = path[nameStart...].dropFirst().lastIndex(of: ".") else {
                return OutputFile(path: "\(path).\(name)")
            }
            return OutputFile(path: "\(path[..<dot]).\(name)\(path[dot...])")
        }
        return mix.operations.map { ($0, file($0.rawValue)) }
    }

    /// Rejects a path that cannot be written, before anything is measured.
    func check(for mix: OperationMix) throws {
        for (_, file) in files(of: mix) {
            guard let failure = file.check() else { continue }
            throw ValidationError("--histogram: \(file.path) cannot be written: \(failure)")
        }
    }

    func write(_ tally: LoadTally, of mix: OperationMix) throws {
        for (operation, file) in files(of: mix) {
            let latencies: LatencyHistogram = tally[operation].latencies
            guard latencies.count > 0, let failure = file.write(latencies.percentileDistribution) else { continue }
            throw Failure(description: "the histogram \(file.path) could not be written: \(failure)")
        }
    }
}
