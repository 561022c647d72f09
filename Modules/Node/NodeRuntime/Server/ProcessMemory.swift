import Glibc
import NodeRequests
import Storage

/// The limits on the memory of this process, and how much of each it uses.
struct ProcessMemory: Sendable {
    /// What a limit applies to (proc_pid_statm(5)).
    private enum Measure {
        /// Resident pages without those of files, which the kernel can drop.
        case anonymous
        /// Writable private mappings, used or not: `RLIMIT_DATA`.
        case data
        /// All mappings: `RLIMIT_AS`.
        case mappings
    }

    private let files: SystemFiles
    private let given: Int?
    private let cgroups: [String]
    private var limits: [(measure: Measure, limit: MemoryLimit)] = []

    /// Finds the limits of the system. `given` is a further one.
    init(given: Int?, files: SystemFiles = .current) {
        self.files = files
        self.given = given
        cgroups = files.cgroupDirectories(of: "memory")
        readLimits()
    }

    /// The lowest limit, or `nil` if none is known.
    var limit: MemoryLimit? { limits.map(\.limit).min { $0.byteCount < $1.byteCount } }

    /// Reads the limits again, since an operator can change them while the node runs.
    mutating func readLimits() {
        let machine: Int? = number(after: "MemTotal:", in: files.lines(of: "/proc/meminfo")).map { $0 << 10 }
        let ofGroups: [Int?] = cgroups.flatMap { directory in
            ["memory.max", "memory.high", "memory.limit_in_bytes"].map {
                number(after: "", in: files.lines(of: "\(directory)/\($0)"))
            }
        }
        let resources: [Substring] = files.lines(of: "/proc/self/limits")
        let found: [(Measure, Int?)] = [
            (.anonymous, ([given, machine] + ofGroups).compactMap(\.self).min()),
            (.data, number(after: "Max data size", in: resources)),
            (.mappings, number(after: "Max address space", in: resources)),
        ]
        limits = found.compactMap { measure, byteCount in byteCount.map { (measure, MemoryLimit(byteCount: $0)) } }
    }

    /// Measures the use, and returns the highest pressure of all limits.
    func pressure(after earlier: MemoryPressure) -> MemoryPressure {
        uses().map { $0.limit.pressure(atUse: $0.used, after: earlier) }.max() ?? (limits.isEmpty ? .none : earlier)
    }

    /// Measures the use, and returns the least room that a limit leaves.
    func room() -> MemoryRoom? { uses().map { $0.limit.room(atUse: $0.used) }.min { $0.free < $1.free } }

    private func uses() -> [(limit: MemoryLimit, used: Int)] {
        let pages: [Int] = files.read("/proc/self/statm")?.split(separator: " ").compactMap { Int($0) } ?? []
        guard pages.count >= 6 else { return [] }
        return limits.map { measure, limit in
            let used: Int =
                switch measure {
                case .anonymous: pages[1] - pages[2]
                case .data: pages[5]
                case .mappings: pages[0]
                }
            return (limit, used * sysconf(Int32(_SC_PAGESIZE)))
        }
    }

    /// Returns the first word after a label, unless it is a word for no limit.
    private func number(after label: String, in lines: [Substring]) -> Int? {
        lines.first { $0.hasPrefix(label) }?.dropFirst(label.count).split(separator: " ").first.flatMap { Int($0) }
    }
}
