import ArgumentParser
import ClusterClient
import CommandSupport
import Glibc
import ProcessOutput

/// Runs a command under a lock of the cluster, as flock(1) does under a lock of a file.
struct Lock: Verb {
    static let configuration: CommandConfiguration = CommandConfiguration(
        abstract: "Run a command while holding a lock.", usage: "toystore lock [<options>] <name> -- <command> ...",
        discussion: """
            Waits for the lock, renews it while the command runs, and then releases it. The command gets the fencing \
            number in TOYSTORE_FENCE. The keys are lock/NAME, which names the host and the process of the holder, and \
            fence/NAME. Unlike that of flock, --timeout limits each answer of the cluster; --wait limits the wait.

            If the lock cannot be renewed, the command and all processes that it has started get SIGTERM, and SIGKILL \
            before the lock can expire. They are also ended if toystore is killed, or a second after the command.

            The exit status is that of the command. It is 1 if the lock is held by another, 75 if it was lost, 126 if \
            the command cannot be run, and 127 if it is not found.

            EXAMPLES:
              toystore lock migration -- ./migrate --all
              toystore lock report -n -E 0 -- sh -c 'make-report > report.txt'
            """)
    /// What the longest key leaves beside `fence/`.
    private static let longestName: Int = 4090

    @Argument(help: "The name of the lock.")
    var name: String
    @Argument(parsing: .postTerminator, help: "The program and its arguments. A shell does not interpret them.")
    var command: [String] = []
    @Flag(name: .shortAndLong, help: "Do not wait if the lock is held.")
    var nonblock: Bool = false
    @Option(
        name: .shortAndLong,
        help: ArgumentHelp("How long to wait for the lock: 30s, 15m. (default: unlimited)", valueName: "duration"),
        transform: { try Parse.waitingTime(UInt($0) == nil ? $0 : $0 + "s") })
    var wait: Duration?
    @Option(
        name: [.customShort("E"), .long],
        help: ArgumentHelp("If the lock is held, exit silently with this status.", valueName: "status"))
    var conflictExitCode: UInt8?
    @Option(
        help: ArgumentHelp(
            "How long the lock lasts without a renewal: 5s to 1h. (default: 30s)", valueName: "duration"),
        transform: Parse.timeToLive)
    var ttl: Duration?
    @Flag(help: "Do not end the processes that the command leaves behind, such as a daemon. They lose the lock.")
    var leaveRunning: Bool = false

    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    func run(on console: Console) async throws(CommandFailure) {
        let schedule: LeaseSchedule = LeaseSchedule(timeToLive: ttl ?? .seconds(30))
        if let mistake: String = mistake(with: schedule) { throw CommandFailure(.usage, mistake) }
        let kept: KeptCommand = try KeptCommand(console.arguments.suffix(command.count), leavesRunning: leaveRunning)
        var end: KeptCommand.End?
        var holder = ""
        try await cluster.withBulkClient(on: console) { (bulk) async throws(CommandFailure) in
            // A client that runs knows the other members.
            async let _ = bulk.client.run()
            let mayMeanWait = cluster.timeout != nil && wait == nil
            let run = LockRun(
                name: name, schedule: schedule, bulk: bulk, console: console, explainsTimeout: mayMeanWait)
            end = try await run.run(kept, patience: nonblock ? .zero : wait)
            if end == nil, conflictExitCode == nil { holder = await run.holder() }
        }
        switch end {
        case .exited(let code): ProgramEnd.exit(code, of: "toystore")
        // A shell ends its loop only if the program has died of the signal.
        case .signalled(let signal) where [SIGINT, SIGTERM, SIGHUP].contains(signal): EndingSignals.end(by: signal)
        case .signalled(let signal): ProgramEnd.exit(128 + signal, of: "toystore")
        case .notStarted(let failure): throw failure
        case .overdue: preconditionFailure("a lost lock is a failure of the run")
        case nil:
            if let conflictExitCode { ProgramEnd.exit(Int32(conflictExitCode), of: "toystore") }
            throw CommandFailure(.no, "the lock is held, so the command was not run.\(holder)")
        }
    }

    private func mistake(with schedule: LeaseSchedule) -> String? {
        if command.isEmpty { return "the command is missing: toystore lock NAME -- COMMAND." }
        if !(1...Self.longestName).contains(name.utf8.count) {
            return "the name of a lock has 1 to \(Self.longestName) bytes."
        }
        if nonblock, wait != nil { return "--nonblock and --wait exclude each other." }
        return LeaseSchedule.timesToLive.contains(schedule.timeToLive) ? nil : "the --ttl of a lock is 5s to 1h."
    }
}
