import Glibc

/// Lets the disk of a host hang: its node preloads a library whose syncs wait while a file exists.
struct SyncGate: Sendable {
    private let library: String
    private let file: String

    /// Creates an open gate.
    init(of host: String, in folder: String) async throws(HostFailure) {
        library = try await HostTool.compile(Self.source, as: "sync-gate", for: host, in: folder)
        file = "\(folder)/\(host)-hangs"
    }

    var environment: [String: String] { ["LD_PRELOAD": library, "TEARDOWN_HANG": file] }

    func close() throws(HostFailure) { try FileContents.write([1], to: file) }

    func open() { unlink(file) }

    // The library polls, because the file is all that the node shares with this process.
    private static let source: String = """
        #include <stdlib.h>
        #include <sys/syscall.h>
        #include <unistd.h>

        static int sync_when_open(long call, int file) {
            const char *path = getenv("TEARDOWN_HANG");
            while (path && access(path, F_OK) == 0) usleep(10000);
            return syscall(call, file);
        }

        int fsync(int file) { return sync_when_open(SYS_fsync, file); }
        int fdatasync(int file) { return sync_when_open(SYS_fdatasync, file); }
        """
}
