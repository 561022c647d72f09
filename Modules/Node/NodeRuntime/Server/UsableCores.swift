import NIOCore

/// The number of cores that this process may use.
///
/// NIO's `System.coreCount` knows neither the affinity (`taskset`, `CPUAffinity=`), nor the quota of a cgroup below the
/// root of its hierarchy (`CPUQuota=`).
struct UsableCores {
    let files: SystemFiles

    /// The number for this process.
    static var current: Int { UsableCores(files: .current).count(atMost: System.coreCount) }

    /// Returns the lowest of the limits, and at least 1. A limit that cannot be read does not count.
    func count(atMost cores: Int) -> Int {
        max(1, ([cores, affinity] + files.cgroupDirectories(of: "cpu").map(quota)).compactMap { $0 }.min() ?? cores)
    }

    /// The number of cores on which the process may run (proc_pid_status(5)).
    private var affinity: Int? {
        let mask = files.lines(of: "/proc/self/status").first { $0.hasPrefix("Cpus_allowed:") }?.drop { $0 != ":" }
        return mask?.reduce(0) { $0 + ($1.hexDigitValue?.nonzeroBitCount ?? 0) }
    }

    /// Returns the quota of a cgroup in cores, rounded up, or `nil` if it has none.
    private func quota(in directory: String) -> Int? {
        let words = ["cpu.max", "cpu.cfs_quota_us", "cpu.cfs_period_us"]
            .flatMap { files.read("\(directory)/\($0)")?.split(whereSeparator: \.isWhitespace) ?? [] }
        guard words.count == 2, let time = Int(words[0]), let period = Int(words[1]), time > 0, period > 0 else {
            return nil
        }
        return (time - 1) / period + 1
    }
}
