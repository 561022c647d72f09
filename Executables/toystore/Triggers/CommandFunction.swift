import ArchivePlaces
import CommandSupport
import Dispatch
import Glibc
import ProcessOutput
import StateMachines
import TableTriggers

/// Runs a command for each batch. Only its standard input has the event.
final class CommandFunction: FunctionPort {
    /// `EX_TEMPFAIL` of sysexits.h.
    private static let temporaryFailure: Int32 = 75

    private let arguments: [[UInt8]]
    private let grace: Duration
    private let log: TriggerLog
    private let loop: JobLoop
    private var keeper: KeeperProcess?

    init(_ command: KeptCommand, grace: Duration, log: TriggerLog, on loop: JobLoop) {
        (arguments, self.grace, self.log, self.loop) = ([Array(log.name.utf8)] + command.arguments, grace, log, loop)
        // A command need not read its input.
        OutputDescriptor.ignoreClosedPipes()
    }

    func deliver(_ records: [TriggerRecord], until deadline: Instant, then next: @escaping (DeliveryOutcome) -> Void) {
        do {
            let keeper: KeeperProcess = try KeeperProcess(arguments: arguments, until: deadlines(deadline))
            self.keeper = keeper
            DispatchQueue(label: "toystore.input").async {
                _ = LambdaFormat.event(records).withUnsafeBytes { OutputDescriptor(number: keeper.input).write($0) }
                close(keeper.input)
            }
            let finish: @Sendable (DeliveryOutcome) -> Void = loop.callback(next)
            DispatchQueue(label: "toystore.output").async { [log] in finish(Self.outcome(of: keeper, log: log)) }
        } catch {
            loop.after(.zero) { next(.unavailable(error.message)) }
        }
    }

    func move(deadline: Instant) { keeper?.move(to: deadlines(deadline)) }

    /// The keeper has the clock of the loop, in whole milliseconds.
    private func deadlines(_ deadline: Instant) -> LeaseSchedule.Deadlines {
        let time: Duration = .nanoseconds(deadline.nanoseconds) + .milliseconds(1)
        return LeaseSchedule.Deadlines(terminate: time, kill: time + grace)
    }

    /// Blocks until the command has ended.
    private static func outcome(of keeper: KeeperProcess, log: TriggerLog) -> DeliveryOutcome {
        let output: [UInt8] = drain(keeper.output)
        let isTooLong: Bool = output.count > LambdaFormat.responseByteLimit
        if isTooLong {
            keeper.move(to: LeaseSchedule.Deadlines(terminate: .zero, kill: .zero))
        } else {
            log.copy(output)
        }
        switch keeper.wait() {
        case _ where isTooLong, .exited(0): return LambdaFormat.outcome(of: output)
        case .exited(temporaryFailure):
            return .unavailable("it has exited with the status \(temporaryFailure), a temporary failure")
        case .exited(let status): return .failed("it has exited with the status \(status)")
        case .signalled(let signal): return .failed("it was ended by the signal \(signal)")
        case .overdue: return .overdue
        case .notStarted(let failure): return .unavailable(failure.message)
        }
    }

    /// Reads a pipe until it ends or has exceeded the limit, and closes it.
    private static func drain(_ pipe: Int32) -> [UInt8] {
        defer { close(pipe) }
        var output: [UInt8] = []
        var chunk: [UInt8] = Array(repeating: 0, count: 1 << 16)
        while output.count <= LambdaFormat.responseByteLimit {
            let count: Int = chunk.withUnsafeMutableBytes { read(pipe, $0.baseAddress, $0.count) }
            guard count > 0 || count < 0 && errno == EINTR else { break }
            output += chunk.prefix(max(count, 0))
        }
        return output
    }
}
