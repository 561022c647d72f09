import Glibc
import NIOCore

/// The number of cores that this process may use.
///
/// NIO's `System.coreCount` knows neither the affinity (`taskset`, `CPUAffinity=`), nor the quota of a cgroup below the
/// root of its hierarchy (`CPUQuota=`).
struct UsableCores {
    /// Returns the text of a file, or `nil` if it cannot be read.
    let read: (_ path: String) -> String?

    /// The number for this process.
    static var current: Int { UsableCores(read: text).count(atMost: System.coreCount) }

    /// Returns the lowest of the limits, and at least 1. A limit that cannot be read does not count.
    func count(atMost cores: Int) -> Int {
        max(1, ([cores, affinity] + cgroupDirectories.map(quota)).compactMap { $0 }.min() ?? cores)
    }

    /// The number of cores on which the process may run (proc_pid_status(5)).
    private var affinity: Int? {
        let mask = lines(of: "/proc/self/status").first { $0.hasPrefix("Cpus_allowed:") }?.drop { $0 != ":" }
        return mask?.reduce(0) { $0 + ($1.hexDigitValue?.nonzeroBitCount ?? 0) }
    }

    /// The directories of the process's cgroups and of their ancestors, in the hierarchies that may limit processor
    /// time (cgroups(7), proc_pid_mountinfo(5)).
    private var cgroupDirectories: [String] {
        let groups = lines(of: "/proc/self/cgroup")
            .map { $0.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false) }.filter { $0.count == 3 }
        return lines(of: "/proc/self/mountinfo").flatMap { line -> [String] in
            let fields = line.split(separator: " ")
            let fileSystem = Array(fields.drop { $0 != "-" })
            guard fields.count > 4, fileSystem.count > 3 else { return [] }
            let isUnified = fileSystem[1] == "cgroup2"
            guard isUnified || fileSystem[1] == "cgroup" && Self.hasCPU(fileSystem[3]),
                let group = groups.first(where: { isUnified ? $0[1].isEmpty : Self.hasCPU($0[1]) })
            else { return [] }
            // In a container, only the container's part of the hierarchy is mounted.
            let (mounted, own) = (fields[3].split(separator: "/"), group[2].split(separator: "/"))
            guard own.starts(with: mounted), !own.contains("..") else { return [] }
            return (mounted.count...own.count).map { ([fields[4]] + own[mounted.count..<$0]).joined(separator: "/") }
        }
    }

    /// Returns the quota of a cgroup in cores, rounded up, or `nil` if it has none.
    private func quota(in directory: String) -> Int? {
        let words = ["cpu.max", "cpu.cfs_quota_us", "cpu.cfs_period_us"]
            .flatMap { read("\(directory)/\($0)")?.split(whereSeparator: \.isWhitespace) ?? [] }
        guard words.count == 2, let time = Int(words[0]), let period = Int(words[1]), time > 0, period > 0 else {
            return nil
        }
        return (time - 1) / period + 1
    }

    private func lines(of path: String) -> [Substring] {
        read(path)?.split(separator: "\n") ?? []
    }

    private static func hasCPU(_ controllers: Substring) -> Bool {
        controllers.split(separator: ",").contains("cpu")
    }

    /// Returns the first MiB of a file, whose size the system may not know.
    private static func text(of path: String) -> String? {
        guard let file = fopen(path, "re") else { return nil }
        defer { fclose(file) }
        return withUnsafeTemporaryAllocation(of: UInt8.self, capacity: 1 << 20) { buffer in
            guard let start = buffer.baseAddress else { return nil }
            return String(decoding: buffer[..<fread(start, 1, buffer.count, file)], as: UTF8.self)
        }
    }
}
