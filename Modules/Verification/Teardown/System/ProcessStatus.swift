import Glibc

/// What the system says about a process in `/proc/PID/stat`.
struct ProcessStatus: Equatable, Sendable {
    /// `R`, `S` and so on; `Z` if it has ended.
    var state: Character
    /// The memory that it uses, in bytes.
    var residentBytes: Int
    /// The processor time of all its threads so far, in nanoseconds.
    var processorNanoseconds: Int64

    private static let tick = 1_000_000_000 / Int64(max(sysconf(Int32(_SC_CLK_TCK)), 1))
    private static let page = sysconf(Int32(_SC_PAGESIZE))

    /// Whether the process has ended, and only its exit code is left.
    var hasEnded: Bool { state == "Z" || state == "X" }

    /// Reads the status of a process; `nil` if there is none with this id.
    init?(of process: pid_t) {
        let file = open("/proc/\(process)/stat", O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return nil }
        defer { close(file) }
        var bytes = [UInt8](repeating: 0, count: 1024)
        let count = read(file, &bytes, bytes.count)
        guard count > 0 else { return nil }
        self.init(String(decoding: bytes.prefix(count), as: UTF8.self))
    }

    /// Parses a line. The name of the program is in parentheses, and may have any characters.
    init?(_ line: String) {
        guard let name = line.lastIndex(of: ")") else { return nil }
        // Field 3 of proc(5) is the first of these.
        let fields = line[line.index(after: name)...].split(separator: " ")
        guard fields.count > 21, let state = fields[0].first, let user = Int64(fields[11]),
            let system = Int64(fields[12]), let pages = Int(fields[21])
        else { return nil }
        self.state = state
        residentBytes = pages * Self.page
        processorNanoseconds = (user + system) * Self.tick
    }
}
