import Glibc

/// The files in which the kernel describes this process.
struct SystemFiles: Sendable {
    /// Those of this machine.
    static let current: SystemFiles = SystemFiles(read: text)

    /// Returns the text of a file, or `nil` if it cannot be read.
    let read: @Sendable (_ path: String) -> String?

    /// Returns the directories of the process's cgroups and of their ancestors, in the hierarchies that may have a
    /// controller (cgroups(7), proc_pid_mountinfo(5)).
    func cgroupDirectories(of controller: Substring) -> [String] {
        func isNamed(in list: Substring) -> Bool { list.split(separator: ",").contains(controller) }
        let groups = lines(of: "/proc/self/cgroup")
            .map { $0.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false) }.filter { $0.count == 3 }
        return lines(of: "/proc/self/mountinfo").flatMap { line -> [String] in
            let fields = line.split(separator: " ")
            let fileSystem = Array(fields.drop { $0 != "-" })
            guard fields.count > 4, fileSystem.count > 3 else { return [] }
            let isUnified = fileSystem[1] == "cgroup2"
            guard isUnified || fileSystem[1] == "cgroup" && isNamed(in: fileSystem[3]),
                let group = groups.first(where: { isUnified ? $0[1].isEmpty : isNamed(in: $0[1]) })
            else { return [] }
            // In a container, only the container's part of the hierarchy is mounted.
            let (mounted, own) = (fields[3].split(separator: "/"), group[2].split(separator: "/"))
            guard own.starts(with: mounted), !own.contains("..") else { return [] }
            return (mounted.count...own.count).map { ([fields[4]] + own[mounted.count..<$0]).joined(separator: "/") }
        }
    }

    func lines(of path: String) -> [Substring] {
        read(path)?.split(separator: "\n") ?? []
    }

    /// Returns the first MiB of a file, whose size the system may not know.
    private static func text(of path: String) -> String? {
        guard let file = fopen(path, "re") else { return nil }
        defer { fclose(file) }
        var (bytes, piece): ([UInt8], [UInt8]) = ([], Array(repeating: 0, count: 4096))
        while bytes.count < 1 << 20, case let count = fread(&piece, 1, piece.count, file), count > 0 {
            bytes += piece[..<count]
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}
