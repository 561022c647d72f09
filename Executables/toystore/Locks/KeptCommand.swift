import CCommandKeeper
import CPlatformCalls
import CommandSupport
import Dispatch
import Glibc
import StateMachines

/// A command that a second process ends at its deadlines, whatever happens to this one. A program can run only one.
struct KeptCommand: Sendable {
    enum End {
        case exited(Int32)
        case signalled(Int32)
        case overdue
        case notStarted(CommandFailure)
    }

    /// The clock of the deadlines.
    static var now: Duration { .milliseconds(toystore_keeper_now()) }

    let arguments: [[UInt8]]
    /// Whether the processes that it leaves behind go on, unless a deadline has ended it.
    let leavesRunning: Bool

    /// The command inherits the descriptors that are open now, so create it before any connection.
    init(_ arguments: [[UInt8]], leavesRunning: Bool = false) throws(CommandFailure) {
        guard toystore_keeper_prepare() else {
            throw CommandFailure(.cannotRun, "cannot follow the processes of a command without /proc. Mount it.")
        }
        (self.arguments, self.leavesRunning) = (arguments, leavesRunning)
    }

    /// Runs the command until it and its descendants have ended. `meanwhile` is cancelled then. `ended` gets the names
    /// of the processes that it has left behind, if any had to be ended.
    func run(
        setting variable: String, to value: String, until deadlines: LeaseSchedule.Deadlines,
        meanwhile: @Sendable () async -> Void, ended: (Key) -> Void
    ) async -> End {
        let words: [UnsafeMutablePointer<CChar>?] = Self.words(arguments)
        let error: Int32 = toystore_keeper_start(words, variable, value, Self.converted(deadlines), leavesRunning)
        for word in words { free(word) }
        guard error == 0 else { return .notStarted(failure(error)) }
        async let _ = meanwhile()
        let result: toystore_keeper_result = await withCheckedContinuation { continuation in
            DispatchQueue(label: "toystore.keeper").async { continuation.resume(returning: toystore_keeper_wait()) }
        }
        guard result.error == 0 else { return .notStarted(failure(result.error)) }
        guard !result.is_overdue else { return .overdue }
        let leftovers: ByteBuffer = withUnsafeBytes(of: result.leftovers) { ByteBuffer(bytes: $0.prefix { $0 != 0 }) }
        if leftovers.readableBytes > 0 { ended(Key(bytes: leftovers)) }
        return result.signal == 0 ? .exited(result.code) : .signalled(result.signal)
    }

    /// Throws unless there is a program that may be run, at a path or in the folders of `searchPath`.
    func checkProgram(in searchPath: String?) throws(CommandFailure) {
        let folders = (searchPath ?? "/bin:/usr/bin").split(separator: ":", omittingEmptySubsequences: false)
        let prefixes = arguments[0].contains(UInt8(ascii: "/")) ? [""] : folders.map { $0.isEmpty ? "" : "\($0)/" }
        var (error, status): (Int32, toystore_status) = (ENOENT, toystore_status())
        for prefix in prefixes {
            let path: [CChar] = Self.terminated(Array(prefix.utf8) + arguments[0])
            guard toystore_examine(toystore_current_folder(), path, &status) == 0 else { continue }
            if status.is_regular, access(path, X_OK) == 0 { return }
            error = EACCES
        }
        throw failure(error)
    }

    func move(to deadlines: LeaseSchedule.Deadlines) {
        toystore_keeper_move(Self.converted(deadlines))
    }

    /// Returns arguments as C takes them. The caller frees them.
    static func words(_ arguments: [[UInt8]]) -> [UnsafeMutablePointer<CChar>?] {
        arguments.map { strdup(terminated($0)) } + [nil]
    }

    private static func terminated(_ bytes: [UInt8]) -> [CChar] { bytes.map(CChar.init(truncatingIfNeeded:)) + [0] }

    private func failure(_ error: Int32) -> CommandFailure {
        let program: String = Key(bytes: ByteBuffer(bytes: arguments[0])).quoted
        let message: String = "cannot run \(program): \(String(cString: strerror(error)))."
        return CommandFailure(error == ENOENT ? .noSuchProgram : .cannotRun, message)
    }

    private static func converted(_ deadlines: LeaseSchedule.Deadlines) -> toystore_keeper_deadlines {
        toystore_keeper_deadlines(
            terminate: Int64(deadlines.terminate / .milliseconds(1)), kill: Int64(deadlines.kill / .milliseconds(1)))
    }
}
