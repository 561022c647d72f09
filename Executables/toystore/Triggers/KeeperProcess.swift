import CommandSupport
import Dispatch
import FoundationEssentials
import Glibc
import ProcessOutput
import StateMachines

/// This program once more, as the parent of one run of a trigger's command. A ``KeptCommand`` takes over the signals
/// and the standard streams of its process, and the trigger needs its own.
///
/// The trigger sends deadlines through a socket, and gets the end of the command. If the socket closes, all is killed.
final class KeeperProcess: Sendable {
    /// Its argument 0. The name of the trigger and the command follow.
    static let name: String = "trigger-keeper"
    private static let inheritedSocket: Int32 = 3

    private enum Report: Int64 { case exited, signalled, overdue, notFound, notRunnable }

    /// The pipes to and from the command. Their user closes them.
    let input: Int32
    let output: Int32
    private let socket: Int32
    private let process: pid_t

    init(arguments: [[UInt8]], until deadlines: LeaseSchedule.Deadlines) throws(CommandFailure) {
        var (input, output, socket): ([Int32], [Int32], [Int32]) = ([-1, -1], [-1, -1], [-1, -1])
        let isOpen =
            pipe(&input) == 0 && pipe(&output) == 0 && socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0, &socket) == 0
        var (error, process): (Int32, pid_t) = (errno, 0)
        let (near, far): ([Int32], [Int32]) = ([input[1], output[0], socket[0]], [input[0], output[1], socket[1]])
        for end in near + far { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
        if isOpen { error = Self.spawn(arguments, with: far, as: &process) }
        for end in error == 0 ? far : near + far { close(end) }
        guard error == 0 else {
            throw CommandFailure(.cannotRun, "cannot start a process: \(String(cString: strerror(error)))")
        }
        (self.input, self.output, self.socket, self.process) = (near[0], near[1], near[2], process)
        move(to: deadlines)
    }

    deinit { close(socket) }

    func move(to deadlines: LeaseSchedule.Deadlines) {
        Self.send([deadlines.terminate.nanoseconds, deadlines.kill.nanoseconds], to: socket)
    }

    /// Blocks until the process has ended.
    func wait() -> KeptCommand.End {
        while waitpid(process, nil, 0) < 0, errno == EINTR {}
        let message: [Int64] = Self.receive(from: socket) ?? [-1, 0]
        return switch Report(rawValue: message[0]) {
        case .exited: .exited(Int32(clamping: message[1]))
        case .signalled: .signalled(Int32(clamping: message[1]))
        case .overdue: .overdue
        case .notFound: .notStarted(CommandFailure(.noSuchProgram, "its program or its interpreter is not found"))
        case .notRunnable: .notStarted(CommandFailure(.cannotRun, "its program cannot be run"))
        case nil: .notStarted(CommandFailure(.cannotRun, "the process \(Self.name) was killed"))
        }
    }

    /// Does the work of the new process.
    static func serve(_ arguments: [[UInt8]]) async -> Never {
        // The command must not get the trigger's connections.
        let open: [String] = (try? FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd")) ?? []
        for file in open.compactMap({ Int32($0) }) where file > STDERR_FILENO { _ = fcntl(file, F_SETFD, FD_CLOEXEC) }
        guard arguments.count > 1, let command = try? KeptCommand(Array(arguments.dropFirst())) else { _exit(1) }
        let trigger: String = String(decoding: arguments[0], as: UTF8.self)
        let end: KeptCommand.End = await command.run(setting: "TOYSTORE_TRIGGER", to: trigger, until: nextDeadlines()) {
            DispatchQueue(label: "toystore.deadlines").async { while true { command.move(to: nextDeadlines()) } }
        } ended: { processes in
            OutputDescriptor.standardError.write(
                "toystore: ended what the handler had left behind: \(processes.quoted).\n")
        }
        let (report, number): (Report, Int32) =
            switch end {
            case .exited(let status): (.exited, status)
            case .signalled(let signal): (.signalled, signal)
            case .overdue: (.overdue, 0)
            case .notStarted(let failure): (failure.status == .noSuchProgram ? .notFound : .notRunnable, 0)
            }
        send([report.rawValue, Int64(number)], to: inheritedSocket)
        _exit(0)
    }

    private static func nextDeadlines() -> LeaseSchedule.Deadlines {
        guard let message = receive(from: inheritedSocket) else { _exit(1) }
        return LeaseSchedule.Deadlines(terminate: .nanoseconds(message[0]), kill: .nanoseconds(message[1]))
    }

    /// Returns 0 or an errno.
    private static func spawn(_ arguments: [[UInt8]], with files: [Int32], as process: inout pid_t) -> Int32 {
        let words: [UnsafeMutablePointer<CChar>?] = KeptCommand.words([Array(name.utf8)] + arguments)
        var actions: posix_spawn_file_actions_t = posix_spawn_file_actions_t()
        posix_spawn_file_actions_init(&actions)
        defer {
            posix_spawn_file_actions_destroy(&actions)
            for word in words { free(word) }
        }
        for (file, number) in zip(files, [STDIN_FILENO, STDOUT_FILENO, inheritedSocket]) {
            let error: Int32 = posix_spawn_file_actions_adddup2(&actions, file, number)
            guard error == 0 else { return error }
        }
        return posix_spawn(&process, "/proc/self/exe", &actions, nil, words, environ)
    }

    private static func send(_ pair: [Int64], to socket: Int32) {
        _ = pair.withUnsafeBytes { Glibc.send(socket, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL | MSG_DONTWAIT)) }
    }

    private static func receive(from socket: Int32) -> [Int64]? {
        var pair: [Int64] = [0, 0]
        while true {
            let count: Int = pair.withUnsafeMutableBytes { recv(socket, $0.baseAddress, $0.count, Int32(MSG_WAITALL)) }
            if count >= 0 || errno != EINTR { return count == 2 * MemoryLayout<Int64>.size ? pair : nil }
        }
    }
}
