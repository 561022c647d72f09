import Glibc
import Subprocess
import Synchronization
import SystemPackage

/// One process of a node, from its start to its end.
///
/// It has a process group of its own, so that whatever it has started ends with it.
package final class NodeProcess: Sendable {
    /// What a process does by itself.
    enum Event: Sendable {
        /// It says that it is ready for requests.
        case ready
        case ended(Ending)
    }

    /// How a process has ended.
    package enum Ending: Equatable, Sendable, CustomStringConvertible {
        case exit(code: Int32)
        case signal(Int32)
        /// The program could not be run.
        case notStarted(String)

        /// Whether the program has crashed.
        var isCrash: Bool {
            guard case .signal(let signal) = self else { return false }
            return signal != SIGKILL && signal != SIGTERM
        }

        /// What it did, as the end of a sentence: "ended with the exit code 1".
        package var description: String {
            switch self {
            case .exit(let code): "ended with the exit code \(code)"
            case .signal(let signal): "was ended by signal \(signal) (\(String(cString: strsignal(signal))))"
            case .notStarted(let reason): "could not be started: \(reason)"
            }
        }
    }

    private struct State: ~Copyable {
        /// The process, while it can get signals. Its id is not used again before it has been waited for.
        var id: pid_t?
        var log: OutputLog
        /// The last line so far, until the node is ready.
        var line: [UInt8] = []
        var isReady = false
        var ending: Ending?
        var isEndExpected = false
        /// Signals that came before the process was created.
        var pendingSignals: [Int32] = []
        /// How many faults pause it.
        var pauses = 0
        /// How many faults keep its output from being read.
        var unreadFaults = 0
    }

    /// What the process does. Read it once.
    let events: AsyncStream<Event>
    private let sink: AsyncStream<Event>.Continuation
    private let isReadyLine: @Sendable (String) -> Bool
    private let state: Mutex<State>

    private static let lineLimit = 64 << 10

    /// Starts a process. Its output is appended to the file at `log`.
    package init(_ command: NodeCommand, log: String, isReady: @escaping @Sendable (String) -> Bool) {
        (events, sink) = AsyncStream.makeStream()
        isReadyLine = isReady
        state = Mutex(State(log: OutputLog(log)))
        Task { await run(command) }
    }

    /// The id of the process while it runs.
    var id: pid_t? { state.withLock { $0.id } }

    /// Whether the node has said that it is ready.
    package var isReady: Bool { state.withLock { $0.isReady } }

    /// How the process has ended; `nil` until then.
    package var ending: Ending? { state.withLock { $0.ending } }

    /// Whether the process has ended.
    package var hasEnded: Bool { ending != nil }

    /// Whether somebody has ended the process, or is about to.
    var isEndExpected: Bool { state.withLock { $0.isEndExpected } }

    /// Whether a fault pauses the process.
    var isPaused: Bool { state.withLock { $0.pauses > 0 } }

    /// The last lines of its output, as the end of a message about the process.
    package var quotation: String {
        let lines = state.withLock { $0.log.lastLines() }
        return lines.isEmpty ? "; it has written nothing" : "; its last lines:\n\(lines)"
    }

    // MARK: - Signals

    /// Sends SIGKILL or SIGTERM, and waits for the end. Returns `false` if that takes longer than `patience`; then the
    /// process is killed. A process that is paused goes on, because it would not notice SIGTERM.
    @discardableResult
    package func end(by signal: Int32, within patience: Duration) async -> Bool {
        state.withLock { state in
            state.isEndExpected = true
            state.pauses = 0
            Self.send(signal, &state)
            if signal != SIGKILL {
                Self.send(SIGCONT, &state)
            }
        }
        let isInTime = await Waiting.wait(atMost: patience) { self.hasEnded }
        if !isInTime, signal != SIGKILL { await end(by: SIGKILL, within: patience) }
        return isInTime
    }

    /// Stops the process until as many calls of ``resume()`` have followed.
    func pause() {
        state.withLock { state in
            guard !state.isEndExpected else { return }
            state.pauses += 1
            Self.send(SIGSTOP, &state)
        }
    }

    /// Ends a pause.
    func resume() {
        state.withLock { state in
            guard state.pauses > 0 else { return }
            state.pauses -= 1
            if state.pauses == 0 {
                Self.send(SIGCONT, &state)
            }
        }
    }

    private static func send(_ signal: Int32, _ state: inout State) {
        guard let id = state.id else {
            if state.ending == nil { state.pendingSignals.append(signal) }
            return
        }
        kill(-id, signal)
    }

    // MARK: - Output

    /// Lets nobody read the output until as many calls of ``readOutput()`` have followed, and fills its pipe.
    func leaveOutputUnread() async {
        state.withLock { $0.unreadFaults += 1 }
        // The reader may still take what comes first, so fill the pipe again.
        for _ in 0..<3 {
            withPipe { pipe in
                _ = fcntl(pipe, Self.setPipeSize, 4096)
                while write(pipe, "\n", 1) == 1 {}
            }
            await Waiting.sleep(for: .milliseconds(20))
        }
    }

    /// Reads the output again.
    func readOutput() {
        withPipe { _ = fcntl($0, Self.setPipeSize, 65536) }
        state.withLock { $0.unreadFaults -= 1 }
    }

    /// F_SETPIPE_SZ, which Glibc declares only for GNU programs.
    private static let setPipeSize: Int32 = 1031

    /// Opens the end of the pipe to which the process writes.
    private func withPipe(_ body: (Int32) -> Void) {
        guard let id else { return }
        let pipe = open("/proc/\(id)/fd/1", O_WRONLY | O_NONBLOCK | O_CLOEXEC)
        guard pipe >= 0 else { return }
        body(pipe)
        close(pipe)
    }

    private func add(_ bytes: [UInt8]) {
        let isNowReady = state.withLock { state in
            state.log.append(bytes)
            guard !state.isReady else { return false }
            for byte in bytes {
                guard byte == UInt8(ascii: "\n") else {
                    if state.line.count < Self.lineLimit { state.line.append(byte) }
                    continue
                }
                if isReadyLine(String(decoding: state.line, as: UTF8.self)) {
                    state.isReady = true
                    state.line = []
                    return true
                }
                state.line.removeAll(keepingCapacity: true)
            }
            return false
        }
        if isNowReady { sink.yield(.ready) }
    }

    // MARK: - Life

    private func run(_ command: NodeCommand) async {
        var options = PlatformOptions()
        options.processGroupID = 0
        let variables = command.environment.map { (Environment.Key(stringLiteral: $0.key), Optional($0.value)) }
        let configuration = Configuration(
            executable: command.program.contains("/") ? .path(FilePath(command.program)) : .name(command.program),
            arguments: Arguments(command.arguments),
            environment: .inherit.updating(Dictionary(variables) { $1 }), platformOptions: options)
        let ending: Ending
        do {
            let result = try await Subprocess.run(
                configuration, input: .none, output: .sequence, error: .combinedWithOutput
            ) { execution in
                let id = execution.processIdentifier.value
                begin(id)
                do {
                    for try await chunk in execution.standardOutput {
                        add(chunk.withUnsafeBytes { Array($0) })
                        while state.withLock({ $0.unreadFaults > 0 }), Self.isRunning(id) {
                            await Waiting.sleep(for: .milliseconds(20))
                        }
                    }
                } catch {
                    add(Array("Teardown cannot read the output: \(error)\n".utf8))
                }
                // A process that has closed its output must still get signals.
                while Self.isRunning(id) {
                    await Waiting.sleep(for: .milliseconds(20))
                }
                finish(id)
            }
            ending =
                switch result.terminationStatus {
                case .exited(let code): .exit(code: code)
                case .signaled(let signal): .signal(signal)
                }
        } catch {
            ending = .notStarted("\(error)")
        }
        state.withLock { $0.ending = ending }
        sink.yield(.ended(ending))
        sink.finish()
    }

    private func begin(_ id: pid_t) {
        state.withLock { state in
            state.id = id
            for signal in state.pendingSignals {
                Self.send(signal, &state)
            }
        }
    }

    /// Ends what the process has started, and forgets its id, which may soon belong to another one.
    private func finish(_ id: pid_t) {
        state.withLock { state in
            state.id = nil
            kill(-id, SIGKILL)
        }
    }

    private static func isRunning(_ id: pid_t) -> Bool {
        ProcessStatus(of: id).map { !$0.hasEnded } ?? false
    }
}
