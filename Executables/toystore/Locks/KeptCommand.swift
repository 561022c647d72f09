import CCommandKeeper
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

    private let arguments: [[UInt8]]

    /// The command inherits the descriptors that are open now, so create it before any connection.
    init(_ arguments: [[UInt8]]) throws(CommandFailure) {
        guard toystore_keeper_prepare() else {
            throw CommandFailure(.cannotRun, "cannot follow the processes of a command without /proc. Mount it.")
        }
        self.arguments = arguments
    }

    /// Runs the command until it and its descendants have ended. `meanwhile` is cancelled then.
    func run(fence: Int64, until deadlines: LeaseSchedule.Deadlines, meanwhile: @Sendable () async -> Void) async -> End
    {
        let words: [UnsafeMutablePointer<CChar>?] =
            arguments.map { strdup($0.map(CChar.init(truncatingIfNeeded:)) + [0]) } + [nil]
        let error: Int32 = toystore_keeper_start(words, "TOYSTORE_FENCE", String(fence), Self.converted(deadlines))
        for word in words { free(word) }
        guard error == 0 else { return notStarted(error) }
        async let _ = meanwhile()
        let result: toystore_keeper_result = await withCheckedContinuation { continuation in
            DispatchQueue(label: "toystore.keeper").async { continuation.resume(returning: toystore_keeper_wait()) }
        }
        guard result.error == 0 else { return notStarted(result.error) }
        guard !result.is_overdue else { return .overdue }
        return result.signal == 0 ? .exited(result.code) : .signalled(result.signal)
    }

    func move(to deadlines: LeaseSchedule.Deadlines) {
        toystore_keeper_move(Self.converted(deadlines))
    }

    private func notStarted(_ error: Int32) -> End {
        let program: String = Key(bytes: ByteBuffer(bytes: arguments[0])).quoted
        let message: String = "cannot run \(program): \(String(cString: strerror(error)))."
        return .notStarted(CommandFailure(error == ENOENT ? .noSuchProgram : .cannotRun, message))
    }

    private static func converted(_ deadlines: LeaseSchedule.Deadlines) -> toystore_keeper_deadlines {
        toystore_keeper_deadlines(
            terminate: Int64(deadlines.terminate / .milliseconds(1)), kill: Int64(deadlines.kill / .milliseconds(1)))
    }
}
