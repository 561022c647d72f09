import Glibc
import Subprocess

/// Namespaces of its own, in which the whole program runs again.
///
/// All processes, mounts, interfaces and network namespaces of a run are inside, and the kernel removes them when the
/// program ends, even if it is killed. The program is process 1 there, so signals need handlers: see ``Interruption``.
enum Sandbox {
    /// Whether a sandbox can be had.
    enum Availability: Equatable, Sendable {
        case available
        /// It cannot, for this reason, which also says what to do.
        case unavailable(reason: String)
    }

    /// The folder of the network namespaces, where `ip` looks for them.
    static let namespaceFolder = "/run/netns"

    private static let mark = "TEARDOWN_SANDBOX"
    private static let statusMark = "TEARDOWN_STATUS"

    /// Whether this process is in the sandbox.
    static var isInside: Bool { getenv(mark) != nil }

    /// The command that creates the namespaces, to which a program and its arguments are appended. `unshare` makes the
    /// mounts private.
    private static var command: [String] {
        ["unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
            + (geteuid() == 0 ? [] : ["--map-root-user"]) + ["--"]
    }

    // MARK: - Outside

    /// Finds out whether the sandbox can be had, by creating one for a moment.
    static func availability() async -> Availability {
        let descriptor = open("/dev/net/tun", O_RDWR | O_CLOEXEC)
        guard descriptor >= 0 else {
            let reason = String(cString: strerror(errno))
            return .unavailable(
                reason:
                    "/dev/net/tun cannot be opened: \(reason). Run as root; in a container, add --device /dev/net/tun")
        }
        close(descriptor)
        let missingProgram: Int32 = 99
        let trial = """
            command -v ip >/dev/null || exit \(missingProgram)
            mount -t tmpfs tmpfs /run && mkdir /run/netns && ip netns add trial && ip tuntap add dev trial mode tun &&
                ip link set dev trial netns trial && nsenter --net=/run/netns/trial true
            """
        do {
            let line = command + ["sh", "-c", trial]
            let result = try await Subprocess.run(
                .name(line[0]), arguments: Arguments(Array(line.dropFirst())), output: .discarded,
                error: .string(limit: 1 << 16))
            switch result.terminationStatus {
            case .exited(0): return .available
            case .exited(missingProgram):
                return .unavailable(reason: "the program ip is missing. Install iproute2 (apt-get install iproute2)")
            default: break
            }
            let reason =
                result.standardError.split(separator: "\n").last ?? "unshare ended with \(result.terminationStatus)"
            return .unavailable(
                reason: "namespaces cannot be created: \(reason). Run as root; in a container, with --privileged")
        } catch {
            return .unavailable(reason: "the program unshare cannot be run: \(error). Install util-linux")
        }
    }

    /// Replaces this process by `unshare`, which runs the program again with these arguments in new namespaces, and
    /// ends with its exit code. Returns only by throwing.
    static func enter(_ arguments: [String]) throws(NetworkFailure) -> Never {
        let program = OwnProgram.path
        guard !program.isEmpty else { throw NetworkFailure("the program's path is unknown. Is /proc mounted?") }
        // Shows the program inside which signals wait for `unshare`: see ``Interruption``.
        let status = open("/proc/self/status", O_RDONLY)
        setenv(mark, "1", 1)
        setenv(statusMark, String(status), 1)
        // The new program inherits the signals that this thread blocks, and threads of a pool block nearly all.
        var signals = sigset_t()
        sigemptyset(&signals)
        pthread_sigmask(SIG_SETMASK, &signals, nil)

        let line = command + [program] + arguments
        var pointers = line.map { strdup($0) }
        pointers.append(nil)
        execvp(line[0], pointers)
        let reason = String(cString: strerror(errno))
        pointers.forEach { free($0) }
        close(status)
        unsetenv(mark)
        unsetenv(statusMark)
        throw NetworkFailure("the program unshare cannot be run: \(reason). Install util-linux")
    }

    // MARK: - Inside

    /// Prepares the sandbox for a ``SwitchedNetwork``. The namespaces of an earlier one are hidden.
    static func prepare() async throws {
        // Files in the system's folders would outlast the sandbox. So a tmpfs hides the folder of the namespaces, or
        // all of /run if that folder does not exist.
        let folder = access(namespaceFolder, F_OK) == 0 ? namespaceFolder : "/run"
        guard mount("tmpfs", folder, "tmpfs", 0, nil) == 0 else {
            throw NetworkFailure("no tmpfs can be mounted on \(folder): \(String(cString: strerror(errno)))")
        }
        mkdir(namespaceFolder, 0o755)
        try await IPCommand.run(["link set dev lo up"], for: "the sandbox")
    }

    /// The descriptor of the file in /proc that has the state of the `unshare` around the sandbox, or `nil` outside.
    static var outerStatus: Int32? {
        guard isInside, let text = getenv(statusMark), let descriptor = Int32(String(cString: text)), descriptor >= 0,
            fcntl(descriptor, F_SETFD, FD_CLOEXEC) == 0
        else { return nil }
        return descriptor
    }
}
