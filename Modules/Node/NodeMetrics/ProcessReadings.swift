import Glibc

/// The resources that this process uses. Those that come from `/proc` are `nil` if it is not mounted.
package struct ProcessReadings: Sendable {
    let cpuSeconds = ProcessReadings.seconds(of: CLOCK_PROCESS_CPUTIME_ID)
    let descriptorLimit = sysconf(Int32(_SC_OPEN_MAX))
    let openDescriptors = ProcessReadings.countDescriptors()
    let threads: Int?
    let virtualBytes: Int?
    let residentBytes: Int?

    /// Reads the figures. Before Linux 6.2, this takes O(open descriptors), so do not call it on an event loop.
    package init() {
        let status = Self.status()
        threads = status[20]
        virtualBytes = status[23]
        residentBytes = Self.residentBytes(in: status)
    }

    /// Reads only the resident memory in bytes, which takes constant time.
    package static func readResidentBytes() -> Int? { residentBytes(in: status()) }

    /// Returns the most memory that has been resident, in bytes.
    package static func readPeakResidentBytes() -> Int {
        var usage = rusage()
        return getrusage(__rusage_who_t(RUSAGE_SELF.rawValue), &usage) == 0 ? usage.ru_maxrss << 10 : 0
    }

    private static func residentBytes(in status: [Int: Int]) -> Int? {
        status[24].map { $0 * sysconf(Int32(_SC_PAGESIZE)) }
    }

    /// The time at which the process started, in seconds since 1970. It is computed once, because a change looks like a
    /// restart.
    static let startTime: Double? = status()[22].map { ticks in
        let boot = seconds(of: CLOCK_REALTIME) - seconds(of: CLOCK_BOOTTIME)
        return (boot + Double(ticks) / Double(sysconf(Int32(_SC_CLK_TCK)))).rounded()
    }

    private static func seconds(of clock: clockid_t) -> Double {
        var time = timespec()
        clock_gettime(clock, &time)
        return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
    }

    /// Returns the numeric fields of `/proc/self/stat`, by their numbers in proc_pid_stat(5).
    private static func status() -> [Int: Int] {
        let file = open("/proc/self/stat", O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return [:] }
        defer { close(file) }
        var bytes = [UInt8](repeating: 0, count: 1024)
        let length = read(file, &bytes, bytes.count)
        let line = bytes.prefix(max(length, 0))
        // The second field is the name of the program in parentheses, and may contain blanks.
        guard let nameEnd = line.lastIndex(of: UInt8(ascii: ")")) else { return [:] }
        var fields: [Int: Int] = [:]
        for (number, field) in zip(3..., line[(nameEnd + 1)...].split(separator: UInt8(ascii: " "))) {
            fields[number] = Int(String(decoding: field, as: UTF8.self))
        }
        return fields
    }

    private static func countDescriptors() -> Int? {
        let path = "/proc/self/fd"
        var attributes = stat()
        // Since Linux 6.2, the size of the directory is the number of its entries.
        if stat(path, &attributes) == 0, attributes.st_size > 0 { return Int(attributes.st_size) }
        guard let directory = opendir(path) else { return nil }
        defer { closedir(directory) }
        var entries = 0
        while readdir(directory) != nil { entries += 1 }
        // Without ".", "..", and the descriptor of the directory.
        return entries - 3
    }
}
