import Glibc

/// A disk in memory that holds the directory of a host, and can become full.
///
/// It is full because its size shrinks to what is used, so no memory is needed for a file that fills it.
struct SmallDisk: Sendable {
    let path: String

    private static let size = 4 << 30

    /// Whether disks can be mounted here. This process must be in a mount namespace that is not the system's, so that
    /// no disk is left when it is killed.
    static var obstacle: String? {
        if !Sandbox.isInside, namespace(of: "self") == namespace(of: "1") {
            return "a disk can be mounted only in the sandbox"
        }
        return nil
    }

    private static func namespace(of process: String) -> String? {
        var name = [CChar](repeating: 0, count: 64)
        guard readlink("/proc/\(process)/ns/mnt", &name, name.count - 1) > 0 else { return nil }
        return name.withUnsafeBufferPointer { $0.baseAddress.map { String(cString: $0) } }
    }

    /// Mounts the disk over a folder. What the folder has is hidden until the disk is removed.
    init(at path: String) throws(HostFailure) {
        self.path = path
        if let obstacle = Self.obstacle { throw HostFailure(obstacle) }
        guard mount("tmpfs", path, "tmpfs", 0, "size=\(Self.size)") == 0 else {
            throw HostFailure("no disk can be mounted on \(path)", code: errno)
        }
    }

    /// Leaves at most this many bytes of free space, rounded up to pages.
    func fill(leaving bytes: Int) throws(HostFailure) {
        // The node may write at the same time, and a disk cannot be smaller than its contents.
        for attempt in 0..<100 {
            var status = statvfs()
            guard statvfs(path, &status) == 0 else { throw HostFailure("\(path) cannot be examined", code: errno) }
            let used = Int(status.f_blocks - status.f_bfree) * Int(status.f_frsize)
            guard resize(to: used + max(bytes, 4096) + attempt * 4096) else { continue }
            return
        }
        throw HostFailure("the disk of \(path) cannot be made smaller", code: errno)
    }

    /// Gives the disk its free space back.
    func empty() throws(HostFailure) {
        guard resize(to: Self.size) else { throw HostFailure("the disk of \(path) cannot grow", code: errno) }
    }

    /// Removes the disk and its contents.
    func remove() {
        umount2(path, Int32(MNT_DETACH))
    }

    private func resize(to bytes: Int) -> Bool {
        mount("tmpfs", path, "tmpfs", UInt(MS_REMOUNT), "size=\(bytes)") == 0
    }
}
